// A writer and a near cache reader on a simulated cluster, for histories that are scripted step by step instead of generated from a seed.
import type { Cache } from '@quorate/client'
import { judgeHistory } from '../../shared/check/judge.ts'
import type { Violation } from '../../shared/check/violation.ts'
import type { ClientHost } from '../../shared/lab/client-host.ts'
import { cacheOf } from '../../shared/workload/cache-of.ts'
import type { Operation } from '../../shared/history/history.ts'
import type { OperationSpec } from '../../shared/workload/worker.ts'
import type { WorkloadClient } from '../../shared/store/client.ts'
import { createSimulatedClient } from './simulated-client.ts'
import { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { Trace } from '../cluster/trace.ts'
import { World } from '../cluster/world.ts'

const KEY = 'key-0'
const BOOT_BUDGET_MS = 30_000
const READ_AGAIN_MS = 10
/** Many reads may be needed, because nothing is cached until the leader has set the shard's tracking flag. */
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
    // Small segments make the ballast file small, which each new node writes.
    const settings = { segmentBytes: 1_048_576 }
    const options = { nodes: 3, spares: 0, shards: 1, settings, maxBytes: 0, removed: () => {} }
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

  /** Starts the operation immediately, and advances virtual time until just after it completes. */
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

  /** Writes a value, and then reads it until the reader serves it from its near cache. */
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
 * Partitions a reader whose clocks run at `rate`, so that it receives no invalidations. A writer replaces the value, and the reader then
 * reads it. Resolves with the violations that the standard checkers find. The nodes' clocks are correct, so Quorate's guarantee only covers
 * a `rate` of at least 0.25.
 */
export async function readWithSlowClock(rate: number): Promise<Violation[]> {
  const scene = await NearCacheScenario.start()
  scene.host.skewClocks({ rate, wallOffsetMs: 0 })
  await scene.warmCache('old')
  const cut = scene.host.cut('both')
  await scene.run('writer', { f: 'set', argument: 'new' })
  // Restore the link in case the read has to contact a node. The buffered frames are only delivered after the read has been called.
  void cut.end()
  await scene.run('reader', { f: 'get', how: 'lease' })
  return judgeHistory(scene.history)
}
