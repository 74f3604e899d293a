// Copies every slot of a cluster exactly once, shard by shard, even if slots move during the copy (docs/operations/backup.md, "What is in
// it").
import type { StartedCopy, CopiedEntry, GroupId, ShardMap } from '@quorate/protocol'
import { type ClusterRpc, RETRY_DELAY_MS, ShardRequests } from './cluster-rpc.ts'
import type { BackupPart } from './format.ts'
import { hasSlot, isEmpty, emptySlotBitmap, difference } from './slot-bitmap.ts'

export type BackupStep =
  /** Starts the copy of a shard. `count` and `bytes` give its expected size, including expired entries. */
  | { readonly type: 'part'; readonly part: BackupPart; readonly count: number; readonly bytes: number }
  | { readonly type: 'entries'; readonly entries: readonly CopiedEntry[] }
  | { readonly type: 'partEnd' }
  /** The shard copy in progress was interrupted and must be discarded. */
  | { readonly type: 'abandoned'; readonly why: string }

/** The backup fails once the copy of a single shard has been interrupted this many times. */
const ABANDONED_MAX = 5

/** Throws if no node provides any of the remaining slots for `timeoutMs`. */
export async function* copyCluster(cluster: ClusterRpc, timeoutMs: number): AsyncGenerator<BackupStep> {
  const copier = new ShardCopier(cluster)
  let missing = emptySlotBitmap().fill(0xff)
  while (!isEmpty(missing)) {
    let found = false
    for (const group of shardsWith(cluster.map(), missing)) {
      const copied = yield* copier.copy(group, missing)
      if (copied === null) continue
      missing = difference(missing, copied)
      found = true
      copier.endedAt = cluster.now()
    }
    if (found) continue
    if (cluster.now() - copier.endedAt >= timeoutMs)
      throw copier.requests.failure('some slots could not be copied')
    await cluster.sleep(RETRY_DELAY_MS)
  }
}

/**
 * Returns the shards that own the missing slots according to the map. If slots have moved since, a later map will show their new owners.
 */
function shardsWith({ slots }: ShardMap, missing: Uint8Array): GroupId[] {
  const groups = new Set<GroupId>()
  for (const [slot, group] of slots.entries()) if (group !== 0 && hasSlot(missing, slot)) groups.add(group)
  return [...groups].toSorted((left, right) => left - right)
}

class ShardCopier {
  readonly requests: ShardRequests
  /**
   * When the last copy finished or was interrupted. The timeout is measured from this time, so that a shard still has time to elect a new
   * leader after hours of copying.
   */
  endedAt: number
  readonly #cluster: ClusterRpc
  readonly #abandoned = new Map<GroupId, number>()

  constructor(cluster: ClusterRpc) {
    this.#cluster = cluster
    this.requests = new ShardRequests(cluster)
    this.endedAt = cluster.now()
  }

  /** Copies the missing slots that the shard owns. Returns the copied slots, or null if none were copied. */
  async *copy(group: GroupId, missing: Uint8Array): AsyncGenerator<BackupStep, Uint8Array | null> {
    const { requests } = this
    const begun = await requests.send({ group, request: { type: 'begin', group, slots: missing } })
    if (begun.type !== 'begun') return null
    // The copy stays with this node, even if another node becomes the leader.
    const { copy, slots, address } = begun
    if (!isEmpty(slots)) {
      yield partOf(group, begun)
      for (let isLast = false; !isLast;) {
        const page = await requests.send({ group, address, request: { type: 'next', copy } })
        if (page.type !== 'entries') {
          yield { type: 'abandoned', why: requests.reason }
          this.#countAbandoned(group)
          return null
        }
        if (page.entries.length > 0) yield { type: 'entries', entries: page.entries }
        isLast = page.isLast
      }
      yield { type: 'partEnd' }
    }
    // The copy is complete even if the node never receives this request, so the response is ignored.
    await requests.send({ group, address, request: { type: 'end', copy } })
    return isEmpty(slots) ? null : slots
  }

  #countAbandoned(group: GroupId): void {
    this.endedAt = this.#cluster.now()
    const times = (this.#abandoned.get(group) ?? 0) + 1
    this.#abandoned.set(group, times)
    if (times >= ABANDONED_MAX)
      throw this.requests.failure(`the copy of shard ${group} was interrupted ${times} times`)
  }
}

const partOf = (
  group: GroupId,
  { index, clock, lastVersion, slots, count, bytes }: StartedCopy,
): Extract<BackupStep, { type: 'part' }> => ({
  type: 'part',
  part: { shard: group, index, clock, lastVersion, slots },
  count,
  bytes,
})
