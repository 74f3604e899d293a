/**
 * What a replica knows for eviction by S3-FIFO (Yang et al., SOSP 2023): use counters, the small queue and the ghosts of evicted keys
 * (docs/internals/eviction.md). None of it is replicated. Followers keep it too, so that a new leader need not start from nothing. A shard
 * without a size limit keeps nothing.
 *
 * The counters take 2 to 8 bytes for each entry, and the ghosts 4. A queued key takes 44 bytes, or more if the key is longer than 24
 * bytes. With less memory the counters get less exact and the queue gets shorter: in a shard with 64 MiB it holds 71,000 short keys.
 *
 * A new leader trusts its counters once a tenth of the limit has been written.
 *
 * A new collection without a deadline skips the small queue, and starts with one use. It is often an index that is read only to
 * invalidate, so the small queue would evict it long before the entries that it lists. A large value does not skip the queue, although it
 * is stored like a collection. After a restart or a snapshot, the loader leaves such collections out of the small queue, and the entries of
 * an arriving slot never enter it. In these cases a collection starts without a use, like all other entries. Adding or removing a deadline
 * is a write, which moves any entry to the main queue. A flood of unused collections turns the clock. Only keys that are used once in each
 * revolution survive it.
 */
import { entryBytes as sizeOf, type EntryFields } from '../entries/entry.ts'
import type { LoadListener } from '../loading/shard-loader.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { isKept, isLastingCollection } from './kept-entries.ts'
import { NewestEntries } from './newest-entries.ts'
import { type QueuedKey, SmallQueue } from './small-queue.ts'
import { UseCounters, USES_MAX } from './use-counters.ts'

/** The small queue's part of the size limit. */
const SMALL_FRACTION = 1 / 10
/** The part down to which a new leader evicts from the small queue, while it has counted few reads. */
const WARM_UP_FRACTION = 1 / 40
/** Eviction starts above the limit and continues until the shard is this fraction below it, so that not every write causes one. */
export const EVICTION_SLACK: number = 1 / 32
/** With this much room, few keys share a counter or displace one. */
const COUNTER_BYTES_PER_ENTRY = 4
/** The counters, the queue and the ghosts may each use this fraction of the shard's memory, or 64 KiB. */
const MEMORY_FRACTION = 1 / 16
const MEMORY_BYTES_MIN = 65_536
const COUNTER_BYTES_MIN = 1_024

export interface ShardUsage {
  readonly keys: number
  /** The size of the entries that count against the limit. */
  readonly bytes: number
  /** 0 means no limit. */
  readonly limit: number
  readonly isLeader: boolean
}

const noGhosts = new Int32Array(0)

export class S3Fifo implements LoadListener {
  readonly #memoryBytes: () => number
  readonly #slots: Pick<SlotTable, 'isServed'>
  #usage: ShardUsage = { keys: 0, bytes: 0, limit: 0, isLeader: false }
  /** Null while the shard has no limit. */
  #counters: UseCounters | null = null
  #queue: SmallQueue = new SmallQueue()
  /** The hashes of keys that were evicted from the small queue. Each has one possible place, so a newer one overwrites an older one. */
  #ghosts: Int32Array = noGhosts
  #newest: NewestEntries | null = null
  /** How many bytes must still be inserted before the counters are trusted. */
  #warmUpBytes = 0

  /** `memoryBytes` returns the shard's memory quota. */
  constructor(memoryBytes: () => number, slots: Pick<SlotTable, 'isServed'>) {
    this.#slots = slots
    this.#memoryBytes = memoryBytes
  }

  /** The memory in use. */
  get bytes(): number {
    return (this.#counters?.bytes ?? 0) + this.#queue.bytes + this.#ghosts.byteLength
  }

  /** True if the next victim should come from the small queue. */
  get isQueueOverShare(): boolean {
    const fraction = this.#warmUpBytes > 0 ? WARM_UP_FRACTION : SMALL_FRACTION
    return this.#queue.entryBytes > this.#usage.limit * fraction || this.#queue.bytes > this.#bytesMax * 0.75
  }

  setUsage(usage: ShardUsage): void {
    this.#usage = usage
    if (usage.limit === 0) return this.#clear()
    this.#resizeCounters(usage)
    const { bytes, limit, isLeader } = usage
    // The keys that the leader is about to judge stay queued. On a follower they leave when the eviction is applied.
    const needed = limit * SMALL_FRACTION + Math.max(0, bytes - limit * (1 - EVICTION_SLACK))
    // Until used keys have filled the main queue, the small one may exceed its share, as long as its victims are likely to be in memory.
    const possible = isLeader ? Math.min(2 * limit, this.#memoryBytes() / 2) : 0
    this.#trimQueue(Math.max(needed, possible))
  }

  /** Spares the main queue for a while, because no reads have been counted yet. */
  beginWarmUp(): void {
    // The former leader has already judged the keys beyond the queue's share.
    this.#trimQueue(this.#usage.limit * SMALL_FRACTION)
    this.#warmUpBytes = this.#usage.limit * SMALL_FRACTION
  }

  /** Called for a hit, and for a write to an existing entry. */
  used(hash: number): void {
    const counters = this.#counters
    if (counters === null) return
    const uses = counters.get(hash)
    if (uses < USES_MAX) counters.set(hash, uses + 1)
  }

  /**
   * Called when `getOrSet` stores a placeholder. Evicting it would waste the load, so it counts as much used until it is filled. It is not
   * queued, because its value will be.
   */
  reserved(hash: number): void {
    this.#counters?.set(hash, USES_MAX)
  }

  /** Called for a new entry with the key bytes[at..at + length), also if it fills a placeholder. */
  inserted(
    bytes: Uint8Array,
    at: number,
    length: number,
    hash: number,
    version: number,
    entryBytes: number,
    isKeptEntry = false,
  ): void {
    if (this.#counters === null) return
    if (this.#warmUpBytes > 0) this.#warmUpBytes -= entryBytes
    const ghosts = this.#ghosts
    if (ghosts.length > 0 && ghosts[(hash >>> 0) % ghosts.length] === hash) this.used(hash)
    else this.#queue.push(bytes, at, length, hash, version, entryBytes, isKeptEntry)
  }

  /**
   * Called instead of `inserted` for a new entry that skips the small queue. The entry starts with one use, because the clock's hand may
   * be just before it.
   */
  insertedIntoMain(hash: number, entryBytes: number): void {
    if (this.#warmUpBytes > 0) this.#warmUpBytes -= entryBytes
    this.used(hash)
  }

  /** Called when an entry is removed, for whatever reason, and before a placeholder is filled. */
  forget(hash: number): void {
    this.#counters?.set(hash, 0)
  }

  /** Called when an eviction is applied. Only a follower still has the key in its queue then. */
  evicted(hash: number, version: number): void {
    if (this.#queue.has(version)) this.addGhost(hash)
  }

  /** Remembers a key that is evicted from the small queue, so that it skips the queue if it returns soon. */
  addGhost(hash: number): void {
    const wanted = Math.ceil(Math.min(this.#usage.keys + 1, this.#bytesMax / 4))
    if (wanted > 2 * this.#ghosts.length || 2 * wanted < this.#ghosts.length)
      this.#ghosts = new Int32Array(wanted)
    this.#ghosts[(hash >>> 0) % this.#ghosts.length] = hash
  }

  /**
   * Judges a key that leaves the small queue. Returns true if it was used, and so stays. Uses soon after an insertion say little about later
   * ones, so its counter starts again, at 1 only if it had reached the maximum.
   */
  promote(hash: number): boolean {
    const uses = this.#counters?.get(hash) ?? 0
    if (uses > 0) this.#counters?.set(hash, uses === USES_MAX ? 1 : 0)
    return uses > 0
  }

  /** Lowers the key's counter, as the clock does. Returns the counter's previous value. */
  age(hash: number): number {
    const uses = this.#counters?.get(hash) ?? 0
    if (uses > 0) this.#counters?.set(hash, uses - 1)
    return uses
  }

  /** Returns true if the entry with this version is in the small queue. */
  isQueued(version: number): boolean {
    return this.#queue.has(version)
  }

  shiftQueue(): QueuedKey | undefined {
    return this.#queue.shift()
  }

  loaded(key: Uint8Array, hash: number, slot: number, entry: EntryFields): void {
    if (this.#counters === null || entry.pinned || !this.#slots.isServed(slot)) return
    if (isLastingCollection(entry.value, 1, entry.value.length - 1, entry.deadline)) return
    this.#newest ??= new NewestEntries()
    this.#newest.add(key, hash, entry.version, sizeOf(key, entry), isKept(entry))
  }

  finished(): void {
    if (this.#newest === null) return
    this.#queue.prepend(this.#newest.queueBelow(this.#queue.oldestVersion))
    this.#newest = null
    this.setUsage(this.#usage)
  }

  get #bytesMax(): number {
    return Math.max(MEMORY_BYTES_MIN, this.#memoryBytes() * MEMORY_FRACTION)
  }

  #trimQueue(entryBytesMax: number): void {
    const queue = this.#queue
    const bytesMax = this.#bytesMax
    while (queue.entryBytes > entryBytesMax || queue.bytes > bytesMax) queue.dropOldest()
  }

  /**
   * Resizing loses the counts, so the counters are sized ahead: a shard that fills with entries of one size resizes them for the last time
   * when it is a quarter full.
   */
  #resizeCounters({ keys, bytes, limit }: ShardUsage): void {
    const expectedKeys = keys * Math.max(1, Math.min(4, limit / Math.max(1, bytes)))
    const wanted = Math.max(
      COUNTER_BYTES_MIN,
      Math.min(expectedKeys * COUNTER_BYTES_PER_ENTRY, this.#bytesMax),
    )
    const present = this.#counters?.bytes ?? 0
    // A shard that shrinks to a lowered limit needs its counts, so they are kept while it is full and its memory allows.
    const isTooLarge = 8 * wanted <= present && (2 * bytes < limit || present > 4 * this.#bytesMax)
    if (wanted < 2 * present && !isTooLarge) return
    this.#counters = new UseCounters(2 ** Math.ceil(Math.log2(wanted)))
    this.beginWarmUp()
  }

  #clear(): void {
    if (this.#counters === null) return
    this.#counters = null
    this.#queue = new SmallQueue()
    this.#ghosts = noGhosts
    this.#newest = null
  }
}
