/**
 * Clean entries kept in memory: recent rows of the store, present and absent. First in, first out, by bytes.
 *
 * The entries are in several tables, oldest first; a released overlay becomes the newest table as it is. Writes do not touch these
 * tables: the overlay hides what they make stale until it is released, and then a newer table does. That only works if a newer table is
 * never dropped before an older one. So eviction always takes from the oldest table, and a surplus table is merged, record by record,
 * into the next older one, whose versions it replaces.
 */
import type { MaybeEntry } from './entry.ts'
import { EntryTable } from './entry-table.ts'

/** Limits of the tables. */
export interface HotTableLimits {
  /** With more tables a miss would be slow, so they are merged. At least 2. */
  readonly tablesMax: number
  /**
   * A released overlay of at most this size is copied into the newest table, which takes about 1 ms for many small entries or a few large
   * ones.
   */
  readonly copiedEntriesMax: number
  readonly copiedBytesMax: number
  /** The most records that one call merges: about 0.1 ms. */
  readonly mergedMax: number
}

const defaultTables: HotTableLimits = {
  tablesMax: 8,
  copiedEntriesMax: 4_096,
  copiedBytesMax: 4_194_304,
  mergedMax: 64,
}
/** The most tables that may wait for a merge. If more are released than the calls can merge, the oldest is dropped. */
const WAITING_MAX = 8
/** 256 KiB: a call ends with the record that reaches this many bytes. */
const MERGED_BYTES = 262_144
/** The most records that one call evicts, so that a large released overlay stalls nobody. */
const EVICTIONS_PER_CALL = 256
/** The same for `shrinkCache`: about a millisecond. */
const SHRINK_EVICTIONS_MAX = 4_096
/** The part of the limit at which a table is full and the next one begins: the index of a table is freed only with the whole table. */
const TABLE_SIZE_DIVISOR = 4
/** 64 KiB, for a very low limit. */
const TABLE_BYTES_MIN = 65_536

export class HotEntries {
  readonly #limit: () => number
  readonly #limits: HotTableLimits
  #tables: readonly EntryTable[] = []
  /** The table that is being merged into the one before it; null while there are few tables. */
  #merging: EntryTable | null = null
  #pinned = false
  /** See `holdsAll`. The store of a new shard is empty. */
  #holdsAll = true

  /** A limit that is a function is asked each time, as it may change. */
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

  /** True while hot entries and overlays hold every row of the store: a key that neither knows has no row. */
  get holdsAll(): boolean {
    return this.#holdsAll
  }

  /** Notes that the store holds entries that were never here. That holds for the life of this object. */
  markPartial(): void {
    this.#holdsAll = false
  }

  /** Stops evictions until `unpin`, so that every entry found now is found again. */
  pin(): void {
    this.#pinned = true
  }

  unpin(): void {
    this.#pinned = false
    this.trim()
  }

  /** Keeps an entry. The caller has made sure that the store holds exactly this and that no overlay knows the key. */
  insert(key: Uint8Array, hash: number, known: MaybeEntry): void {
    this.#newest().putEntry(key, hash, known)
    this.trim()
  }

  /** Takes over an overlay that the store now holds. */
  adopt(released: EntryTable): void {
    if (released.count > this.#limits.copiedEntriesMax || released.bytes > this.#limits.copiedBytesMax)
      this.#tables = [...this.#tables, released]
    else
      for (let ref = released.next(0); ref !== 0; ref = released.next(ref))
        this.#newest().putRecord(released, ref)
    this.trim()
  }

  /**
   * Evicts more than `trim`, for a limit that has become lower: an idle shard makes no other calls. Returns false if there was nothing to do, or
   * if entries are pinned, after which others go on.
   */
  shrinkCache(): boolean {
    if (this.#pinned || this.bytes <= this.#limit()) return false
    this.trim(SHRINK_EVICTIONS_MAX)
    return true
  }

  /** Merges and evicts a part of the surplus. Each call does little, so it is called often. */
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
   * Merges the smallest table, which costs the least. The oldest one never takes records: as it is evicted from the front and would be
   * filled at the end, it would never be empty, and its index and chunk numbers would grow for ever.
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

  /** True if the record to be evicted is an entry that no newer table knows. */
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
