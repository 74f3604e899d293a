/**
 * The in-memory cache of clean entries: rows of the store, and keys known to be absent (docs/internals/memory.md).
 *
 * Writes go to the overlay, never to this cache. After a checkpoint the overlay is *released*, and its records are merged into the cache's
 * one table in small steps. Until then they shadow that table's records. If the table exceeds its limit, a clock drops the records that were
 * not used since its hand last passed.
 *
 * Keeping each overlay as a table would save the copy, but a miss would search all tables, and nobody would know how much of each is
 * outdated. With one table, live and dead bytes are exact, and a value of the same size is overwritten in place. Apply pays for merging
 * and compaction in proportion to what it writes, and a timer does the rest. Nothing is merged or dropped between `prefetch` and `apply`.
 */
import type { ChunkPool } from './chunk-pool.ts'
import { COLD_KEY_BYTES, ColdKeys } from './cold-keys.ts'
import type { EntryFields, MaybeEntry } from './entry.ts'
import { EntryTable } from './entry-table.ts'
import type { Overlay } from './overlay.ts'
import { RecordCursor } from './record-cursor.ts'
import { RECORD_WORK, TableCompactor } from './table-compactor.ts'

/** Live records may use this part of the limit. The rest is room for dead ones, without which compaction would copy far too much. */
const LIVE_FRACTION = 7 / 8
/** Compaction begins when the dead records exceed this fraction of the live ones. */
const DEAD_FRACTION = 1 / 8
/** 64 KiB of dead records are not worth a compaction, unless the limit is very low. */
const DEAD_BYTES_MIN = 65_536
/**
 * A merge may leave this much more dead (2 MiB), if there is room. Expired entries die in the order of their records, so compaction would
 * otherwise move the rest of a chunk just before the merge removes it.
 */
const MERGE_DEAD_BYTES = 2_097_152
/** The index of cold keys is given up if it would use more than this fraction of the limit. */
const COLD_INDEX_FRACTION = 1 / 2
const SPARE_FRACTION = 1 / 16
/** Records are also dropped once the table has used this fraction of its chunks. */
const FULLNESS_MAX = 0.9
/** The work of one call, in bytes copied: about 0.1 ms. */
const TRIM_WORK = 131_072
/** Each byte that enters the cache pays for this much work, so that merging and compaction keep up with any load. */
const WORK_PER_BYTE = 16

/** Returns the work for `trim` after about this many bytes have entered memory. */
export const workFor = (addedBytes: number): number => WORK_PER_BYTE * (RECORD_WORK + addedBytes)

export class HotEntries {
  readonly cold: ColdKeys = new ColdKeys()
  readonly #limit: () => number
  readonly #overlay: Overlay
  #table: EntryTable
  #compactor: TableCompactor
  readonly #hand: RecordCursor = new RecordCursor()
  /** `#table`, followed by the released overlays, oldest first. A merged record is removed from its overlay. */
  #tables: readonly EntryTable[]
  /** The record of the oldest released overlay that was merged last, or 0. */
  #merged = 0
  #pinned = false
  /** The work of the calls to `trim` that were suspended. */
  #owedWork = 0

  /** `bytesMax` is called on every use, because the limit may change. */
  constructor(bytesMax: () => number, overlay: Overlay, pool: ChunkPool) {
    this.#limit = bytesMax
    this.#overlay = overlay
    this.#table = new EntryTable(pool)
    this.#compactor = new TableCompactor(this.#table)
    this.#tables = [this.#table]
  }

  /** The tables, oldest first. */
  get tables(): readonly EntryTable[] {
    return this.#tables
  }

  /** The memory that counts against the limit. Released overlays do not count, because they are about to be merged. */
  get bytes(): number {
    return this.#table.bytes + this.cold.bytes
  }

  /** True if all cold entries would fit with room to spare. Without that margin, a shard near its limit would be loaded again and again. */
  get canHoldCold(): boolean {
    const wanted = this.cold.entryBytes + this.#limit() * SPARE_FRACTION
    return wanted <= this.#room && this.#table.records.fullness < FULLNESS_MAX / 2
  }

  /** True if an index of this many cold keys would fit with room to spare. */
  canIndex(keys: number): boolean {
    return keys * COLD_KEY_BYTES <= (this.#limit() * COLD_INDEX_FRACTION) / 2
  }

  /** Returns true if an entry of this size fits without dropping another. */
  hasRoomFor(entryBytes: number): boolean {
    return entryBytes <= this.#room && this.#table.records.fullness < FULLNESS_MAX
  }

  /** True if `trim` has something to do. */
  get needsTrim(): boolean {
    if (this.#pinned) return false
    return (
      this.#tables.length > 1 ||
      this.#isIndexTooLarge() ||
      this.#mustDrop() ||
      this.#compactor.isDue(this.#deadBytesMax())
    )
  }

  /** Suspends `trim` until `unpin`, so that no key loses its record, and none becomes cold. */
  pin(): void {
    this.#pinned = true
  }

  /** `addedBytes` is about how much the overlay has grown meanwhile. A fixed amount of work would add up over the log entries of a turn. */
  unpin(addedBytes = 0): void {
    this.#pinned = false
    const owedWork = this.#owedWork
    this.#owedWork = 0
    this.trim(owedWork + workFor(addedBytes))
  }

  /** Caches a row of the store. The key must have no record in memory. The caller updates the index of cold keys, and then calls `trim`. */
  insert(key: Uint8Array, hash: number, known: EntryFields | MaybeEntry): void {
    if (known !== null && 'low' in known) this.#table.putHashed(key, hash, known)
    else this.#table.putEntry(key, hash, known)
  }

  /** Adds an overlay that has just been written to the store. */
  adopt(released: EntryTable): void {
    if (released.count > 0) this.#tables = [...this.#tables, released]
    this.trim()
  }

  /** Forgets everything, and returns the memory to the pool. */
  clear(): void {
    this.#table.records.freeAll()
    // A checkpoint in progress may still release an overlay, and nobody would return the chunks for that.
    this.#table = new EntryTable()
    this.#compactor = new TableCompactor(this.#table)
    this.#tables = [this.#table]
    this.#merged = 0
    this.#hand.reset()
    this.cold.reset()
  }

  /** Merges, drops and compacts. Each copies about `work` bytes at most, so this must be called often. */
  trim(work: number = TRIM_WORK): void {
    if (this.#pinned) {
      this.#owedWork += work
      return
    }
    if (this.#tables.length > 1) this.#merge(work)
    for (let left = 2 * work; left > 0 && this.#mustDrop(); left -= RECORD_WORK / 2) this.#advanceHand()
    if (this.#isIndexTooLarge()) this.cold.reset()
    this.#compactor.run(this.#deadBytesMax(), work)
  }

  /** How many more bytes of entries fit. Negative above the limit. */
  get #room(): number {
    return (this.#limit() - this.cold.bytes) * LIVE_FRACTION - this.#table.liveBytes
  }

  #mustDrop(): boolean {
    return this.#table.count > 0 && !this.hasRoomFor(0)
  }

  #isIndexTooLarge(): boolean {
    return this.cold.count > 0 && this.cold.bytes > this.#limit() * COLD_INDEX_FRACTION
  }

  #deadBytesMax(): number {
    const { liveBytes, deadBytes } = this.#table
    if (deadBytes === 0) return 0
    const least = Math.min(DEAD_BYTES_MIN, (this.#limit() - this.cold.bytes) * DEAD_FRACTION)
    const extra = this.#tables.length > 1 && this.#room > MERGE_DEAD_BYTES ? MERGE_DEAD_BYTES : 0
    return Math.max(liveBytes * DEAD_FRACTION, least) + extra
  }

  #merge(work: number): void {
    for (let left = work; left > 0 && this.#table.records.fullness < FULLNESS_MAX;) {
      const released = this.#tables[1]
      if (released === undefined) return
      const ref = released.next(this.#merged)
      if (ref !== 0) {
        left -= RECORD_WORK + released.records.valueLength(ref)
        this.#table.merge(released, ref)
        // Otherwise this record would shadow its copy, and the copy could be dropped without its key becoming cold.
        released.remove(ref)
      }
      this.#merged = ref
      if (ref !== 0) continue
      this.#tables = this.#tables.filter((table) => table !== released)
      released.records.freeAll()
    }
  }

  #advanceHand(): void {
    const table = this.#table
    const { records } = table
    const ref = this.#hand.next(table)
    if (ref === 0 || records.isSuperseded(ref)) return
    if (records.isVisited(ref)) return records.setVisited(ref, false)
    const { bytes } = records.chunk(ref)
    const [at, length, hash] = [records.keyAt(ref), records.keyLength(ref), records.keyHash(ref)]
    if (!records.isAbsent(ref) && !this.#isShadowed(bytes, at, length, hash))
      this.cold.add(bytes, at, length, hash, records.entryBytes(ref))
    table.remove(ref)
  }

  /** Returns true if the key has a newer record than that in `#table`. */
  #isShadowed(bytes: Uint8Array, at: number, length: number, hash: number): boolean {
    const { active, frozen } = this.#overlay
    if (active.find(bytes, at, length, hash) !== 0) return true
    if (frozen !== null && frozen.find(bytes, at, length, hash) !== 0) return true
    return this.#tables.some((table, age) => age > 0 && table.find(bytes, at, length, hash) !== 0)
  }
}
