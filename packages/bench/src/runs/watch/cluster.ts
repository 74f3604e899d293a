// A cluster for the `watch` run, with its writers. One shard holds the watched keys, while the other is written at full speed.
import { type Cache, connect } from '@quorate/client'
import { cpuMsOf, type QuorateCluster } from '@quorate/harness'
import type { NodeStatus } from '@quorate/node'
import { encodeKey, slotOf } from '@quorate/protocol'
import { timeAtRate } from '../../load/open-loop.ts'
import { startCluster } from '../../systems/quorate.ts'
import { TIMEOUT_MS } from '../near/clients.ts'
import { PREFIX, stampedValue } from './watcher-pool.ts'

const WATCHED_SHARD = 1
const OTHER_SHARD = 2
/** About half of the keys belong to each of the two shards. */
const KEYS = 2_000
const VALUE = 'x'.repeat(100)

export class WatchBenchCluster {
  readonly cluster: QuorateCluster
  readonly #cache: Cache
  /** The pid of the node that leads the watched shard. */
  readonly #pid: number
  readonly #watched: readonly string[]
  readonly #other: readonly string[]

  private constructor(cluster: QuorateCluster, cache: Cache, pid: number) {
    this.cluster = cluster
    this.#cache = cache
    this.#pid = pid
    const { slots } = cache.shardMap()
    const keysIn = (shard: number, prefix: string): string[] =>
      Array.from({ length: KEYS }, (_, index) => prefix + index).filter(
        (key) => slots[slotOf(encodeKey(key))] === shard,
      )
    this.#watched = keysIn(WATCHED_SHARD, PREFIX)
    this.#other = keysIn(OTHER_SHARD, 'other:')
  }

  /** Unless `hasSeparateLeader` is set, one node leads both shards, as in any lightly loaded cluster. */
  static async start(directory: string, hasSeparateLeader: boolean): Promise<WatchBenchCluster> {
    const cluster = await startCluster({ shards: 2, directory, flags: { 'balance-leaders-ms': 0 } })
    const cache = await connect(cluster.endpoints, { timeout: TIMEOUT_MS })
    const lead = async (shard: number, node: string): Promise<number> => {
      const leaderIn = (statuses: readonly NodeStatus[]) =>
        statuses.find(
          ({ id, shards }) =>
            id === node && shards.some(({ group, role }) => group === shard && role === 'leader'),
        )
      if (leaderIn(await cluster.statuses()) === undefined) await cache.admin.transferLeader(shard, node)
      const statuses = await cluster.waitFor(
        `${node} leads shard ${shard}`,
        TIMEOUT_MS,
        (all) => leaderIn(all) !== undefined,
      )
      return leaderIn(statuses)?.pid ?? NaN
    }
    await lead(OTHER_SHARD, hasSeparateLeader ? 'n2' : 'n1')
    return new WatchBenchCluster(cluster, cache, await lead(WATCHED_SHARD, 'n1'))
  }

  cpuMs(): number {
    return cpuMsOf([this.#pid])
  }

  /** Writes watched keys at a fixed rate, without waiting for earlier writes. Resolves with the latency of each write in ms. */
  async change(rate: number, seconds: number): Promise<number[]> {
    const { latenciesMs, errors } = await timeAtRate(rate, seconds, (index) =>
      this.#cache.set(this.#watched[index % this.#watched.length] ?? PREFIX, stampedValue()),
    )
    if (errors.length > 0) throw errors[0]
    return latenciesMs
  }

  /** Keeps `writers` writes to the other shard in flight, and resolves with the number of writes per second. */
  async writeOtherShard(writers: number, seconds: number): Promise<number> {
    const startMs = performance.now()
    let writes = 0
    const write = async (): Promise<void> => {
      while (performance.now() - startMs < seconds * 1_000) {
        writes += 1
        await this.#cache.set(this.#other[writes % this.#other.length] ?? 'other', VALUE)
      }
    }
    await Promise.all(Array.from({ length: writers }, write))
    return (1_000 * writes) / (performance.now() - startMs)
  }

  async end(): Promise<void> {
    await this.#cache.close()
    await this.cluster.kill()
  }
}
