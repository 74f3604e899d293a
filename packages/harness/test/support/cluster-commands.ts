// What a property may do to a small simulated cluster: operations of clients, some at the same time, and faults between them.
import * as fc from 'fast-check'
import { across, bothWays, type FaultHandle } from '../../src/shared/lab/network.ts'
import { SimulatedCluster } from '../../src/simulator/cluster/simulated-cluster.ts'
import { createSimulatedClient, type SimulatedClient } from '../../src/simulator/seed/simulated-client.ts'
import { Trace } from '../../src/simulator/cluster/trace.ts'
import { World } from '../../src/simulator/cluster/world.ts'
import type { Operation } from '../../src/shared/history/history.ts'
import type { PlannedOperation } from '../../src/shared/history/plan.ts'
import { unanswered, type WorkloadClient } from '../../src/shared/store/client.ts'
import type { Answered, ClusterModel } from './cluster-model.ts'
import { smallSegments } from './small-segments.ts'

export const KEYS = ['key-0', 'key-1', 'counter-0'] as const
const NODES = 3
const CLIENTS = 3
const BUDGET_MS = 30_000

export interface Intent {
  readonly client: number
  readonly key: (typeof KEYS)[number]
  readonly f: 'get' | 'set' | 'cas' | 'del'
}

/** Real nodes and clients under virtual time, and all that the clients saw. */
export class Cluster {
  readonly world: World
  readonly nodes: SimulatedCluster
  readonly history: Operation[] = []
  /** The partitions that are not healed yet. */
  readonly cuts: FaultHandle[] = []
  readonly #clients: readonly SimulatedClient[]
  readonly #connections = new Map<SimulatedClient, WorkloadClient>()
  /** The newest version that each client saw of each key. */
  readonly #versions = new Map<string, number>()
  #written = 0

  constructor(seed: number) {
    this.world = new World(seed, new Trace(), (host) => host.startsWith('n'))
    this.nodes = new SimulatedCluster(this.world, {
      nodes: NODES,
      spares: 0,
      shards: 1,
      settings: smallSegments,
      maxBytes: 0,
      removed: () => {},
    })
    this.#clients = Array.from({ length: CLIENTS }, (_, at) =>
      createSimulatedClient(`c${at + 1}`, this.world, this.nodes),
    )
  }

  async start(): Promise<void> {
    for (const { name } of this.nodes.machines) this.nodes.startNode(name)
    await this.untilServed()
  }

  async untilServed(): Promise<void> {
    if (!(await this.world.until(() => this.nodes.served(), BUDGET_MS)))
      throw new Error(this.nodes.describe())
  }

  /** Runs all operations at once, each by its client. Resolves when each has ended. */
  async execute(intents: readonly Intent[]): Promise<Answered[]> {
    const answered: Answered[] = []
    for (const intent of intents) {
      const planned = this.#plan(intent)
      const client = this.#client(intent.client)
      const { name } = client
      void this.#run(client, planned).then((operation) => {
        this.history.push(operation)
        if (operation.seen !== null)
          this.#versions.set(`${name} ${operation.key}`, operation.seen.version ?? 0)
        answered.push({ planned, outcome: operation })
      })
    }
    if (!(await this.world.until(() => answered.length === intents.length, BUDGET_MS)))
      throw new Error('an operation did not end by its deadline')
    return answered
  }

  /** A client connects with its first operation, so that it can also start while no node answers. */
  async #run(client: SimulatedClient, planned: PlannedOperation): Promise<Operation> {
    const callMs = client.clock.nowMs()
    const connection = this.#connections.get(client) ?? (await client.connect())
    if (connection !== null) this.#connections.set(client, connection)
    // Nothing was sent before there was a connection, so the operation certainly did not happen.
    const outcome = (await connection?.execute(planned)) ?? unanswered('fail', 'NOT_CONNECTED')
    const returnMs = outcome.type === 'info' ? null : client.clock.nowMs()
    return { process: client.name, ...planned, ...outcome, callMs, returnMs }
  }

  #client(number: number): SimulatedClient {
    const client = this.#clients[number]
    if (client === undefined) throw new Error(`no client ${number}`)
    return client
  }

  #plan({ client, key, f }: Intent): PlannedOperation {
    const counts = key.startsWith('counter')
    if (f === 'get' || (f === 'del' && !counts)) return { f, key, argument: null, expectedVersion: null }
    if (counts) return { f: 'incr', key, argument: 1, expectedVersion: null }
    const { name } = this.#client(client)
    const argument = `${name}.${this.#written++}`
    const expectedVersion = f === 'cas' ? (this.#versions.get(`${name} ${key}`) ?? 0) : null
    return { f, key, argument, expectedVersion }
  }
}

export type ClusterCommand = fc.AsyncCommand<ClusterModel, Cluster>

function command(
  text: string,
  run: (model: ClusterModel, cluster: Cluster) => void | Promise<void>,
): ClusterCommand {
  return {
    check: () => true,
    run: async (model, cluster) => {
      await run(model, cluster)
    },
    toString: () => text,
  }
}

const client = fc.nat(CLIENTS - 1)
const node = fc.integer({ min: 1, max: NODES }).map((number) => `n${number}`)
const intent = fc.record({
  client,
  key: fc.constantFrom(...KEYS),
  f: fc.constantFrom('get', 'set', 'set', 'cas', 'cas', 'del'),
})
/** One client does one thing at a time. */
const intents = fc.uniqueArray(intent, { minLength: 1, maxLength: CLIENTS, selector: (one) => one.client })

/** Severs every link between the node and the others. A client beside a node is cut off with it (client-home.ts). */
function isolate({ world, nodes, cuts }: Cluster, name: string): void {
  const others = nodes.machines.map((machine) => machine.name).filter((other) => other !== name)
  cuts.push(world.impair(bothWays(across([name], others)), { cut: 'drop' }))
}

export function heal({ nodes, cuts }: Cluster): void {
  for (const cut of cuts.splice(0)) void cut.end()
  for (const { name } of nodes.machines) nodes.restartNode(name)
}

const operations = intents.map((concurrent) =>
  command(
    concurrent.map((one) => `c${one.client + 1} ${one.f} ${one.key}`).join(' | '),
    async (model, cluster) => model.answered(await cluster.execute(concurrent)),
  ),
)

export const clusterCommands: fc.Arbitrary<ClusterCommand>[] = [
  // Operations are drawn more often than any fault.
  operations,
  operations,
  operations,
  fc.record({ name: node, powerLoss: fc.boolean() }).map(({ name, powerLoss }) =>
    command(`${powerLoss ? 'power loss' : 'crash'} of ${name}`, (_, { nodes }) => {
      if (nodes.machine(name).running) nodes.crashNode(name, { powerLoss })
    }),
  ),
  node.map((name) => command(`${name} alone`, (_, cluster) => isolate(cluster, name))),
  fc.constant(command('healed', (_, cluster) => heal(cluster))),
  fc
    .integer({ min: 1, max: 1_500 })
    .map((delayMs) => command(`${delayMs} ms pass`, (_, { world }) => world.pass(delayMs))),
  node.map((name) =>
    command(`${name} hands over`, (_, { nodes }) => nodes.machine(name).transferLeadership([0, 1])),
  ),
]
