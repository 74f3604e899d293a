// Fills a cluster to its size limit, and keeps it evicting with a steady stream of new entries that nobody reads.
import { type Cache, connect } from '@quorate/client'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { assessGroups, META_GROUP, resultsByKey } from '@quorate/protocol'
import { randomBytes } from 'node:crypto'
import { SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import { printLine } from '../../shared/command-line/output.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { SteadyLoad } from './soak/steady-load.ts'

const VALUE_BYTES = 4_096
const BATCH_KEYS = 256
const WRITE_INTERVAL_MS = 20
/** A shard evicts in batches, so a full shard can be a little below its quota. */
const FULL_SHARE_MIN = 0.9
/** A cluster that is not full after this multiple of its limit has been written never will be. */
const WRITTEN_LIMITS_MAX = 2

export class CacheFiller {
  readonly #cluster: QuorateCluster
  readonly #cache: Cache
  readonly #steady: SteadyLoad
  #written = 0

  private constructor(cluster: QuorateCluster, cache: Cache) {
    this.#cluster = cluster
    this.#cache = cache
    const run = (): Promise<unknown> => cache.set(...this.#nextEntry())
    this.#steady = new SteadyLoad({ name: 'new entries', intervalMs: WRITE_INTERVAL_MS, run })
  }

  /** Resolves once the cluster is full. */
  static async start(cluster: QuorateCluster): Promise<CacheFiller> {
    const filler = new CacheFiller(cluster, await connect(cluster.endpoints, { bytes: 'buffer' }))
    await filler.fill()
    return filler
  }

  /** Writes until every shard is at its quota and has evicted since this call. Prints the cluster's size, and resolves with its limit. */
  async fill(): Promise<number> {
    const writtenBefore = this.#written
    const evicted = new Set<number>()
    for (let before = await this.#statuses(); ;) {
      // A shard that is nearly full may refuse some entries until it has evicted.
      await resultsByKey(this.#cache.setMany(Array.from({ length: BATCH_KEYS }, () => this.#nextEntry())))
      const after = await this.#statuses()
      for (const group of evictingGroups(before, after)) evicted.add(group)
      before = after
      const leaders = leadersOf(after)
      const limit = leaders.reduce((sum, { bytesMax }) => sum + bytesMax, 0)
      const size = `${formatMib(bytesOf(leaders))} of ${formatMib(limit)}, ${evicted.size} of ${leaders.length} shards evict`
      if (
        leaders.every(
          ({ group, bytes, bytesMax }) => evicted.has(group) && bytes >= FULL_SHARE_MIN * bytesMax,
        )
      ) {
        printLine(`the cache is full: ${size}`)
        return limit
      }
      if ((this.#written - writtenBefore) * VALUE_BYTES > WRITTEN_LIMITS_MAX * limit)
        throw new Error(`the cache does not fill: ${size}`)
    }
  }

  /** Rejects if a write has failed. */
  async stop(): Promise<void> {
    const { failures, firstFailure } = await this.#steady.stop()
    await this.#cache.close()
    if (failures > 0) throw new Error(`${failures} writes of new entries failed, first: ${firstFailure}`)
    printLine(`${this.#written} writes of new entries, none failed`)
  }

  #nextEntry(): [string, Uint8Array] {
    this.#written += 1
    return [`filler-${this.#written}`, randomBytes(VALUE_BYTES)]
  }

  #statuses(): Promise<readonly NodeStatus[]> {
    const { shards } = this.#cluster
    return this.#cluster.waitFor(
      'every shard has a leader',
      SERVED_TIMEOUT_MS,
      (all) => leadersOf(all).length === shards,
    )
  }
}

export const formatMib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`

export const bytesOf = (parts: readonly { readonly bytes: number }[]): number =>
  parts.reduce((sum, { bytes }) => sum + bytes, 0)

const leadersOf = (statuses: readonly NodeStatus[]): ShardStatus[] =>
  assessGroups(statuses).flatMap(({ group, leader }) => (group === META_GROUP ? [] : (leader ?? [])))

/** Compares each leader with its own earlier count, because a replica counts evictions only since its start. */
function evictingGroups(before: readonly NodeStatus[], after: readonly NodeStatus[]): number[] {
  return after.flatMap(({ id, shards }) => {
    const earlier = before.find((node) => node.id === id)?.shards ?? []
    return shards
      .filter(
        ({ group, role, evictions }) =>
          role === 'leader' && earlier.some((old) => old.group === group && old.evictions < evictions),
      )
      .map(({ group }) => group)
  })
}
