/**
 * An in-memory cache of clean entries: recent rows of the store, and keys known to be absent. It is limited in bytes and evicts in FIFO
 * order.
 *
 * The entries are spread over several tables, oldest first. Writes go to the overlay, never to these tables, and after a checkpoint the
 * overlay becomes the newest table. Older tables may therefore hold stale records, which newer records shadow.
 *
 * A stale record must never become visible again, so a newer table is never dropped before an older one. Eviction always starts with the
 * oldest table. If there are too many tables, one is merged into the next older table, overwriting the stale records there.
 */
import type { MaybeEntry } from './entry.ts'
import { EntryTable } from './entry-table.ts'

export interface HotTableLimits {
  /** Tables beyond this number are merged, because a miss has to search every table. At least 2. */
  readonly tablesMax: number
  /**
   * After a checkpoint, an overlay within both of these limits is copied into the newest table instead of becoming a table of its own. The
   * limits keep the copy to about 1 ms.
   */
  readonly copiedEntriesMax: number
  readonly copiedBytesMax: number
  /** The maximum number of records merged per call, which takes about 0.1 ms. */
  readonly mergedMax: number
}

const defaultTables: HotTableLimits = {
  tablesMax: 8,
  copiedEntriesMax: 4_096,
  copiedBytesMax: 4_194_304,
  mergedMax: 64,
}
/**
 * The maximum number of tables waiting to be merged. If overlays are released faster than they can be merged, the oldest table is dropped.
 */
const WAITING_MAX = 8
/** 256 KiB. A merge step stops once it has processed this many bytes. */
const MERGED_BYTES = 262_144
/** The maximum number of records evicted per call, so that releasing a large overlay does not stall the event loop. */
const EVICTIONS_PER_CALL = 256
/** The maximum number of records that `shrinkCache` evicts per call, which takes about 1 ms. */
const SHRINK_EVICTIONS_MAX = 4_096
/**
 * A new table is started when the current one reaches a quarter of the cache's limit. Tables are kept small because a table's index is
 * freed only when the entire table is dropped.
 */
const TABLE_SIZE_DIVISOR = 4
/** A table may always grow to 64 KiB before a new one is started. This matters only if the cache's limit is very low. */
const TABLE_BYTES_MIN = 65_536

export class HotEntries {
  readonly #limit: () => number
  readonly #limits: HotTableLimits
  #tables: readonly EntryTable[] = []
  /** The table that is being merged into its predecessor, or null if no merge is in progress. */
  #merging: EntryTable | null = null
  #pinned = false
  /** See `holdsAll`. Initially true, because a new shard's store is empty. */
  #holdsAll = true

  /** If `bytesMax` is a function, it is called on every use, because the limit may change. */
  constructor(bytesMax: number | (() => number), limits: HotTableLimits = defaultTables) {
    this.#limit = typeof bytesMax === 'number' ? () => bytesMax : bytesMax
    this.#limits = limits
  }

  /** The tables, oldest first. */
  get tables(): readonly EntryTable[] {
    return this.#tables
  }

  get bytes(): number {
    let bytes = 0
    for (const table of this.#tables) bytes += table.bytes
    return bytes
  }

  /** True while this cache and the overlays together hold every row of the store. A key that is not in memory then does not exist. */
  get holdsAll(): boolean {
    return this.#holdsAll
  }

  /** Records that the store has entries that were never cached. `holdsAll` stays false from then on. */
  markPartial(): void {
    this.#holdsAll = false
  }

  /** Suspends eviction until `unpin`, so that every entry cached now stays available. */
  pin(): void {
    this.#pinned = true
  }

  unpin(): void {
    this.#pinned = false
    this.trim()
  }

  /** Caches an entry. The caller must ensure that it matches the store and that no overlay contains the key. */
  insert(key: Uint8Array, hash: number, known: MaybeEntry): void {
    this.#newest().putEntry(key, hash, known)
    this.trim()
  }

  /** Adds the entries of an overlay that has just been written to the store. */
  adopt(released: EntryTable): void {
    if (released.count > this.#limits.copiedEntriesMax || released.bytes > this.#limits.copiedBytesMax)
      this.#tables = [...this.#tables, released]
    else
      for (let ref = released.next(0); ref !== 0; ref = released.next(ref))
        this.#newest().putRecord(released, ref)
    this.trim()
  }

  /**
   * Evicts a large batch after the limit has been lowered. `trim` is not enough for this, because an idle shard never calls it. Returns
   * false if the cache is within its limit, or if eviction is suspended until `unpin`.
   */
  shrinkCache(): boolean {
    if (this.#pinned || this.bytes <= this.#limit()) return false
    this.trim(SHRINK_EVICTIONS_MAX)
    return true
  }

  /** Does a small, bounded amount of merging and eviction, so it must be called often. */
  trim(evictionsMax: number = EVICTIONS_PER_CALL): void {
    if (this.#pinned) return
    const bytesMax = this.#limit()
    const { tablesMax } = this.#limits
    while (this.#tables.length > tablesMax + WAITING_MAX || this.#exceedsLimitWithoutOldest(bytesMax))
      this.#dropOldest()
    if (this.#tables.length > tablesMax) this.#merge()
    for (let evictions = 0; evictions < evictionsMax && this.bytes > bytesMax; evictions++)
      if (!this.#evict()) this.#dropOldest()
  }

  /**
   * Merges the smallest table into the next older table, because that is cheapest. Nothing is merged into the oldest table, which is being
   * evicted: it would never become empty, and its index and chunk numbers would grow forever.
   */
  #merge(): void {
    const tables = this.#tables
    if (this.#merging === null || tables.indexOf(this.#merging) < 2)
      this.#merging = tables.slice(2).reduce((least, table) => (table.count < least.count ? table : least))
    const merging = this.#merging
    const older = tables[tables.indexOf(merging) - 1]
    let bytes = 0
    for (let merged = 0; merged < this.#limits.mergedMax && bytes < MERGED_BYTES; merged++) {
      const ref = merging.oldest
      if (ref === 0) {
        this.#tables = tables.filter((table) => table !== merging)
        this.#merging = null
        return
      }
      bytes += merging.records.countedBytes(ref)
      if (!merging.records.isSuperseded(ref)) older?.putRecord(merging, ref)
      merging.dropOldest()
    }
  }

  /** Evicts one record; returns false if the oldest table is empty. */
  #evict(): boolean {
    const [oldest] = this.#tables
    if (oldest === undefined) return true
    if (this.#holdsAll && this.#isOnlyCopy(oldest)) this.#holdsAll = false
    return oldest.dropOldest()
  }

  /** Returns true if the next record to be evicted holds an entry whose key is not in any newer table. */
  #isOnlyCopy({ records, oldest: ref }: EntryTable): boolean {
    if (ref === 0 || records.isAbsent(ref) || records.isSuperseded(ref)) return false
    const { bytes } = records.chunk(ref)
    const [at, length, hash] = [records.keyAt(ref), records.keyLength(ref), records.keyHash(ref)]
    return this.#tables.every((table, age) => age === 0 || table.find(bytes, at, length, hash) === 0)
  }

  /** True if the limit is exceeded even without the oldest table. Then that table is dropped as a whole, which costs nothing. */
  #exceedsLimitWithoutOldest(bytesMax: number): boolean {
    const [oldest] = this.#tables
    return this.#tables.length > 1 && oldest !== undefined && this.bytes - oldest.bytes > bytesMax
  }

  #dropOldest(): void {
    const [oldest] = this.#tables
    if (oldest !== undefined && oldest.count > 0) this.#holdsAll = false
    this.#tables = this.#tables.slice(1)
  }

  #newest(): EntryTable {
    const last = this.#tables.at(-1)
    const full = Math.max(TABLE_BYTES_MIN, this.#limit() / TABLE_SIZE_DIVISOR)
    if (last !== undefined && last !== this.#merging && last.appendedBytes < full) return last
    const next = new EntryTable()
    this.#tables = [...this.#tables, next]
    return next
  }
}
