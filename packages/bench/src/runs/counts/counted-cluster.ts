// Three nodes and a client of one build, all of which count their calls and allocations.
import { fileURLToPath } from 'node:url'
import type { Machine } from '@quorate/harness'
import type { NodeStatus } from '@quorate/node'
import { BenchChild } from '../../bench-child.ts'
import type { Build } from '../../quorate/build.ts'
import { queryProbe, shardsLed } from '../../quorate/cluster.ts'
import { type QuorateSystem, startCluster } from '../../systems/quorate.ts'
import { type Cost, costOfOne, type Role, type Sample } from './costs.ts'
import { type ClientAnswer, type ClientCommand, KEYS, type OperationName, type Steps } from './operations.ts'
import { traceSystemCalls } from './system-calls.ts'

const launcher = fileURLToPath(new URL('../../main-unbundled-node.ts', import.meta.url))

/** The control sends an operation in one step of this many. It is not idle, because an idle node does less work for each tick. */
export const CONTROL_PERIOD = 8
/** A count is repeated if a shard had an election meanwhile. */
const ATTEMPTS_MAX = 3
const APPLY_TIMEOUT_MS = 60_000
const TRANSFER_ATTEMPTS_MAX = 20
const POLL_MS = 200

export interface CountOptions {
  readonly shards: number
  /** The number of operations that are counted, of each kind. */
  readonly operations: number
  readonly usesStrace: boolean
}

export class CountedCluster {
  readonly #cluster: QuorateSystem
  readonly #options: CountOptions
  readonly #client = new BenchChild<ClientCommand, ClientAnswer>('counted')

  private constructor(cluster: QuorateSystem, options: CountOptions) {
    this.#cluster = cluster
    this.#options = options
  }

  static async start(build: Build, directory: string, options: CountOptions): Promise<CountedCluster> {
    const cluster = await startCluster({
      directory,
      shards: options.shards,
      launcher,
      environment: { QUORATE_BENCH_BUILD: build.directory },
      ports: ['redis'],
      probe: 'counts',
    })
    const counted = new CountedCluster(cluster, options)
    await Promise.all(cluster.machines.map((machine) => queryProbe(machine, 'slowClock')))
    const redisAddress = (await gatherLeaders(cluster)).address('redis').listen
    const { endpoints } = cluster
    await counted.#client.request({ do: 'connect', module: build.client, endpoints, redisAddress })
    return counted
  }

  async costOf(operation: OperationName): Promise<Cost> {
    const steps = this.#options.operations
    for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      const leader = await gatherLeaders(this.#cluster)
      await this.#prepare(operation)
      const terms = await this.#terms()
      const busy = await this.#sample(leader, { operation, steps, period: 1, durationMs: 0 })
      const durationMs = busy.elapsedMs
      const control = await this.#sample(leader, { operation, steps, period: CONTROL_PERIOD, durationMs })
      if ((await this.#terms()) === terms) return costOfOne(busy, control)
    }
    throw new Error(`leaders changed in each of ${ATTEMPTS_MAX} attempts to count ${operation}`)
  }

  async stop(): Promise<void> {
    await Promise.all([this.#client.kill(), this.#cluster.kill()])
  }

  /** A follower applies a write only when the next message arrives, so the count must follow operations of the same kind. */
  async #prepare(operation: OperationName): Promise<void> {
    await this.#cluster.waitFor('every replica has applied its log', APPLY_TIMEOUT_MS, isApplied, POLL_MS)
    await this.#client.request({ do: 'step', operation, steps: KEYS, period: 1, durationMs: 0 })
  }

  async #sample(leader: Machine, steps: Steps): Promise<Sample & { readonly elapsedMs: number }> {
    const { machines } = this.#cluster
    await Promise.all([
      this.#client.request({ do: 'begin' }),
      ...machines.map((machine) => queryProbe(machine, 'beginCount')),
    ])
    const traced = this.#options.usesStrace ? [this.#client, ...machines] : []
    const traces = await Promise.all(traced.map(({ pid }) => traceSystemCalls(pid ?? Number.NaN)))
    const { elapsedMs = 0 } = await this.#client.request({ do: 'step', ...steps })
    const systemCalls = await Promise.all(traces.map((end) => end()))
    const functions = await Promise.all([
      this.#client.request({ do: 'end' }).then((answer) => answer.functions),
      ...machines.map((machine) => queryProbe(machine, 'endCount')),
    ])
    const roles: Role[] = ['client', ...machines.map((one) => (one === leader ? 'leader' : 'follower'))]
    const processes = roles.map((role, index) => ({
      role,
      functions: functions[index] ?? [],
      systemCalls: systemCalls[index] ?? new Map<string, number>(),
    }))
    return { elapsedMs, operations: Math.ceil(steps.steps / steps.period), processes }
  }

  async #terms(): Promise<string> {
    const statuses = await this.#cluster.statuses()
    return statuses.flatMap(({ shards }) => shards.map(({ term }) => term)).join()
  }
}

/** Makes the first node the leader of every shard without waiting for the cluster to balance itself, and resolves with that node. */
async function gatherLeaders(cluster: QuorateSystem): Promise<Machine> {
  const leader = cluster.machine('n1')
  const shards = Array.from({ length: cluster.shards }, (_, index) => index + 1)
  for (let attempt = 1; attempt <= TRANSFER_ATTEMPTS_MAX; attempt++) {
    const [led = []] = await shardsLed(cluster)
    const others = shards.filter((shard) => !led.includes(shard))
    if (others.length === 0) return leader
    await cluster.asOperator(async ({ admin }) => {
      if (attempt === 1) await admin.apply({ leaders: 'together' })
      // A transfer can time out on a busy machine. The next attempt repeats it.
      await Promise.allSettled(others.map((shard) => admin.transferLeader(shard, leader.name)))
    })
  }
  throw new Error(`${leader.name} did not become the leader of every shard`)
}

function isApplied(statuses: readonly NodeStatus[]): boolean {
  return statuses.every(({ shards }) =>
    shards.every(({ appliedIndex, lastIndex }) => appliedIndex === lastIndex),
  )
}
