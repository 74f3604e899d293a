/**
 * Records the evictions that the system reports as operations of the history. An acknowledged value may only disappear through a reported
 * eviction, a `del` or expiry (rule 23). Every replica reports each removal that it applies, even when it replays the log after a restart.
 * The first report of a removal is recorded, and later reports must match it.
 */
import type { DatabaseStatus, NodeOptions, NodeStatus, QuorateNode, ShardStatus } from '@quorate/node'
import { isPinnedDatabaseSlot, pinnedDatabases } from '@quorate/protocol'
import type { Operation } from '../history/history.ts'
import { areWithinBound, bytesOf, repliesIn, type ReplySize, totalOf } from './database-size.ts'
import type { Violation } from './violation.ts'

type RemovalListener = NonNullable<NodeOptions['removed']>
type EntryReader = Pick<QuorateNode, 'slotEntries' | 'status'>

/** The most data that a leader may admit, as a multiple of its shard's size limit. */
const OVERSHOOT_FACTOR_MAX = 1.25

const isTooLarge = (bytes: number, bytesMax: number): boolean =>
  bytesMax > 0 && bytes > bytesMax * OVERSHOOT_FACTOR_MAX

/** The pinned databases have quotas of their own. */
const ownBytesOf = ({ bytes, databases = [] }: ShardStatus): number =>
  databases.reduce((left, database) => left - database.bytes, bytes)

export class Evictions {
  readonly #nowMs: () => number
  /** The removals reported so far, by group and version of the removal. */
  readonly #seen = new Map<string, string>()
  readonly #operations: Operation[] = []
  readonly #violations: Violation[] = []

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get operations(): readonly Operation[] {
    return this.#operations
  }

  /** The number of entries that sweeps have removed. */
  get expiries(): number {
    return this.#seen.size - this.#operations.length
  }

  get violations(): readonly Violation[] {
    return this.#violations
  }

  /** Every node gets this function as `NodeOptions.removed`. */
  readonly reported: RemovalListener = (group, removals) => {
    for (const { cause, slotEpoch, version, removedVersion, key: bytes } of removals) {
      const key = new TextDecoder().decode(bytes)
      const name = `${group}.${version}`
      const description = `${cause} ${key}#${removedVersion}`
      const before = this.#seen.get(name)
      if (before !== undefined && before !== description)
        this.#violate(
          `replicas of group ${group} disagree on the removal at version ${version}: ${before} versus ${description}`,
        )
      if (before !== undefined) continue
      this.#seen.set(name, description)
      if (cause !== 'evicted') continue
      const position = { epoch: slotEpoch, version, t: 0 }
      this.#operations.push({
        ...eviction,
        key,
        expectedVersion: removedVersion,
        position,
        shard: group,
        returnMs: this.#nowMs(),
      })
    }
  }

  /**
   * Checks that no replica of a bounded shard holds more than its leader may admit. While stored replies may exist, pass the `node` and the
   * slots in which programs run: a shard or database that seems too large is then read, and its entries and replies are judged apart.
   */
  observe({ id, shards }: NodeStatus, node: EntryReader | null = null, slots: readonly number[] = []): void {
    const unreadable = (error: unknown): void => this.#violate(`${id} cannot be read: ${String(error)}`)
    for (const shard of shards) {
      const { group, databases = [] } = shard
      // A shard that evicts nothing stays above a limit that a slot move has lowered.
      const bytesMax = shard.policy === 'noeviction' ? 0 : shard.bytesMax
      if (node === null) this.#checkSize(id, `group ${group}`, ownBytesOf(shard), bytesMax)
      else if (isTooLarge(ownBytesOf(shard), bytesMax))
        this.#checkShard(id, node, shard, slots).catch(unreadable)
      for (const one of databases)
        if (node === null) this.#checkSize(id, `database ${one.database}`, one.bytes, one.bytesMax)
        else if (isTooLarge(one.bytes, one.bytesMax))
          this.#checkDatabase(id, node, group, one).catch(unreadable)
    }
  }

  async #checkShard(
    id: string,
    node: EntryReader,
    before: ShardStatus,
    slots: readonly number[],
  ): Promise<void> {
    const { group, bytesMax } = before
    const reads = slots
      .filter((slot) => !isPinnedDatabaseSlot(slot))
      .map((slot) => node.slotEntries(group, slot))
    const replies: ReplySize[] = []
    for (const entries of await Promise.all(reads)) {
      if (entries === null) return
      replies.push(...repliesIn(entries))
    }
    this.#checkReplies(id, `group ${group}`, replies, bytesMax)
    // A reply that was released during the reads counts only in the earlier size.
    const after = node.status().shards.find((shard) => shard.group === group)
    if (after === undefined) return
    this.#checkSize(
      id,
      `group ${group}`,
      Math.min(ownBytesOf(before), ownBytesOf(after)) - totalOf(replies),
      bytesMax,
    )
  }

  async #checkDatabase(
    id: string,
    node: EntryReader,
    group: number,
    { database, bytesMax }: DatabaseStatus,
  ): Promise<void> {
    const slot = pinnedDatabases.find(({ number }) => number === database)?.slot
    if (slot === undefined) throw new Error('it is not a pinned database')
    const entries = await node.slotEntries(group, slot)
    const pinned = (entries ?? []).filter((entry) => entry.pinned)
    const replies = repliesIn(pinned)
    this.#checkSize(id, `database ${database}`, bytesOf(pinned) - totalOf(replies), bytesMax)
    this.#checkReplies(id, `database ${database}`, replies, bytesMax)
  }

  #checkReplies(node: string, place: string, replies: readonly ReplySize[], bytesMax: number): void {
    if (!areWithinBound(replies, bytesMax))
      this.#violate(
        `${node} has ${replies.length} replies of ${totalOf(replies)} bytes in ${place}, too many for the limit of ${bytesMax}`,
      )
  }

  #checkSize(node: string, place: string, bytes: number, bytesMax: number): void {
    if (isTooLarge(bytes, bytesMax))
      this.#violate(`${node} has ${bytes} bytes in ${place}, more than 25% over the limit of ${bytesMax}`)
  }

  /** Checks that every evicted key was used by a client, because no workload would check the eviction of any other key. */
  checkKeys(history: readonly Pick<Operation, 'key'>[]): void {
    const used = new Set(history.map(({ key }) => key))
    for (const { key } of this.#operations)
      if (!used.has(key)) this.#violate(`${key} was evicted, but no client used that key`)
  }

  #violate(message: string): void {
    this.#violations.push({ checker: 'evictions', message, operations: [] })
  }
}

/** `callMs` is 0 because an eviction may have happened at any time before it was reported. */
const eviction = {
  process: 'system',
  type: 'ok',
  f: 'evict',
  argument: null,
  applied: true,
  seen: null,
  callMs: 0,
  error: null,
} as const
