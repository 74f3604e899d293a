// A writer and a client with a near cache on a simulated cluster, for histories that are made step by step instead of by a seed.
import type { Cache } from '@quorate/client'
import { judgeHistory } from '../check/judge.ts'
import type { Violation } from '../check/violation.ts'
import type { ClientHost } from '../lab/client-host.ts'
import { cacheOf } from '../workload/cache-of.ts'
import type { Operation } from '../workload/history.ts'
import type { OperationSpec, WorkloadClient } from '../workload/worker.ts'
import { createSimulatedClient } from './simulated-client.ts'
import { SimulatedCluster } from './simulated-cluster.ts'
import { Trace } from './trace.ts'
import { World } from './world.ts'

const KEY = 'key-0'
const BOOT_BUDGET_MS = 30_000
const READ_AGAIN_MS = 10
/** The first grant of a cluster waits for its level and for the mark. */
const READS_MAX = 500

type Role = 'reader' | 'writer'

export class NearCacheScenario {
  readonly history: Operation[] = []
  readonly world: World
  /** The host of the reader. */
  readonly host: ClientHost
  readonly #clients: Readonly<Record<Role, WorkloadClient>>

  private constructor(world: World, host: ClientHost, clients: Readonly<Record<Role, WorkloadClient>>) {
    this.world = world
    this.host = host
    this.#clients = clients
  }

  static async start(): Promise<NearCacheScenario> {
    const world = new World(1, new Trace(), (host) => host.startsWith('n'))
    const options = { nodes: 3, spares: 0, shards: 1, settings: {}, maxBytes: 0, removed: () => {} }
    const cluster = new SimulatedCluster(world, options)
    for (const { name } of cluster.machines) cluster.startNode(name)
    if (!(await world.until(() => cluster.served(), BOOT_BUDGET_MS)))
      throw new Error('the cluster did not form')
    const near = createSimulatedClient('c1', world, cluster, undefined, { isNear: true })
    const plain = createSimulatedClient('c2', world, cluster)
    const [reader, writer] = await world.time.until(Promise.all([near.connect(), plain.connect()]))
    if (reader === null || writer === null || near.host === null)
      throw new Error('a client could not connect to any node')
    return new NearCacheScenario(world, near.host, { reader, writer })
  }

  cacheOf(role: Role): Cache {
    return cacheOf(this.#clients[role])
  }

  /** Calls the operation at once, and lets time pass until a moment after its end. */
  async run(process: Role, plan: Omit<OperationSpec, 'key'>): Promise<Operation> {
    const { time } = this.world
    const planned = { key: KEY, argument: null, expectedVersion: null, ...plan }
    const callMs = time.nowMs
    const outcome = await time.until(this.#clients[process].execute(planned))
    const operation = { process, ...planned, ...outcome, callMs, returnMs: time.nowMs }
    this.history.push(operation)
    await this.world.pass(1)
    return operation
  }

  /** Writes a value, and lets the reader read until it has the value in memory. */
  async warmCache(value: string): Promise<void> {
    await this.run('writer', { f: 'set', argument: value })
    for (let reads = 0; reads < READS_MAX; reads += 1) {
      if ((await this.run('reader', { f: 'get', how: 'lease' })).isFromMemory === true) return
      await this.world.pass(READ_AGAIN_MS)
    }
    throw new Error('no read was served from the near cache')
  }
}

/**
 * The clocks of a reader run at `rate`, and it hears of no recall. A writer replaces the value, and then the reader reads. Resolves with what
 * the checkers of every seed find. The clocks of the nodes are right, so a rate below a quarter is beyond the promise.
 */
export async function readWithSlowClock(rate: number): Promise<Violation[]> {
  const scene = await NearCacheScenario.start()
  scene.host.skewClocks({ rate, wallOffsetMs: 0 })
  await scene.warmCache('old')
  const cut = scene.host.cut('both')
  await scene.run('writer', { f: 'set', argument: 'new' })
  // A read that asks a node needs the link again. No frame arrives before the call.
  void cut.end()
  await scene.run('reader', { f: 'get', how: 'lease' })
  return judgeHistory(scene.history)
}
