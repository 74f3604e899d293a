// Finds a page of a scan among the entries in memory. For a key scan, it leaves out the keys that do not match the pattern. The store
// lists keys in order, but it must seek in every slot, and read and check the values too. Both ways have the same order and cursors, so
// the shard chooses anew for each page.
//
// The store serves the page if the shard has cold keys or gets one meanwhile, if it has too many records for the caller's budget, or if a
// sample says that the store is cheaper. Each search visits all records, so the store is cheaper for tens of thousands of matches, for a
// few slots, and for a rare prefix within one slot.
//
// Each step visits one range of hashes in all tables. Records move between tables and chunks meanwhile, but their hashes stay. The overlay
// collects the keys that are created meanwhile, and the last step looks up the keys again, so the page shows one moment.
//
// A sorted index would cost every key memory and every write time, for commands that most applications never send. A search costs only
// while it runs, but needs the pattern at the leader to be quick.
import {
  decodeValue,
  Glob,
  isCollectionKey,
  keyKindOf,
  type KeyPage,
  limits,
  type ScanCursor,
  type ScannedKey,
  type ScanSection,
  slotAt,
} from '@quorate/protocol'
import { isExpired } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { isVisible } from '../entries/is-visible.ts'
import { HASHES } from '../entries/record-index.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { FirstKeys } from './first-keys.ts'
import { cursorAt, entryIn, firstSlot, type FoundEntry, PAGE_BYTES, type Take } from './page-reader.ts'
import type { SearchBudget } from './shard-scan.ts'

/** The costs of both ways are estimated from about this many records. */
const SAMPLE_RECORDS = 256
/** The unit of work is the visit of one record. Going through this many bytes of a key or a row costs as much. */
const BYTES_PER_WORK = 32
/** The work of copying and sorting a matching key. */
const MATCH_WORK = 8
/** The work of reading a row from the store, checking it and sending its key. */
const ROW_WORK = 48
/** The store reads about this many rows at the start of a walk, and after each seek, whether they have the prefix or not. */
const WALK_ROWS = 64
const SEEK_ROWS = 16
/** The estimates are rough, so a search must promise to be this many times cheaper than the store. */
const GAIN_MIN = 2

export class KeySearch {
  readonly #entries: InMemoryEntries
  readonly #slots: SlotTable
  readonly #section: ScanSection
  readonly #firstSlot: number
  readonly #glob: Glob | null
  /** Invariant: it was offered each matching key with a hash below `#nextHash` that has an entry, unless the key is in `#added`. */
  readonly #found: FirstKeys
  /** The keys that have entered the active overlay since the last step. */
  readonly #added: Uint8Array[] = []
  #nextHash = 0
  #stepHashes: number = HASHES
  #work = 0

  private constructor(entries: InMemoryEntries, slots: SlotTable, section: ScanSection) {
    this.#slots = slots
    this.#entries = entries
    this.#section = section
    this.#firstSlot = firstSlot(section.slots)
    this.#glob = section.returns === 'keys' && section.pattern ? new Glob(section.pattern) : null
    this.#found = new FirstKeys(section.limit)
  }

  /** Returns null if the store must list the keys, or does so at less cost. */
  static plan(
    entries: InMemoryEntries,
    slots: SlotTable,
    section: ScanSection,
    budget: SearchBudget,
  ): KeySearch | null {
    // The sample can miss a few large values, which fill one page after another. So the store continues after a full page of entries.
    if (section.returns !== 'keys' && section.after.length > 0) return null
    const records = entries.tables.reduce((sum, { count }) => sum + count, 0)
    if (!entries.hot.cold.isEmpty || records > budget.workMax) return null
    // An ordinary SCAN asks for a few slots at a time, and should not pay for the sample.
    if (isWalkedWithin(GAIN_MIN * records, slots, section)) return null
    const search = new KeySearch(entries, slots, section)
    const weight = Math.max(1, records / SAMPLE_RECORDS)
    const { work, pages, storeWork } = search.#estimate(weight)
    // The sample can miss about `weight` matches. The store would stop at the first few of them, and the caller may want no more.
    const storeFraction = section.returns === 'keys' ? 1 : Math.min(1, section.limit / weight)
    // Each page visits all records again. Without this comparison, listing all keys would take quadratic time.
    if (work > budget.workMax || GAIN_MIN * work * pages > storeFraction * storeWork) return null
    search.#work = work
    search.#stepHashes = Math.ceil(HASHES * Math.min(1, budget.stepWork / work))
    return search
  }

  /** The estimated work of one step. Even a search of few records builds a page. */
  get stepWork(): number {
    return Math.max(SAMPLE_RECORDS, (this.#work * this.#stepHashes) / HASHES)
  }

  /** After `done`, call `page` or `entries` before the state changes. After `failed`, the store must list the keys. */
  step(): 'more' | 'done' | 'failed' {
    const { overlay, hot } = this.#entries
    const knowsAdded = this.#nextHash === 0 || overlay.stopCollecting(this.#added)
    if (!knowsAdded || !hot.cold.isEmpty) return 'failed'
    for (const key of this.#added.splice(0)) this.#offer(key, 0, key.length)
    const end = Math.min(HASHES, this.#nextHash + this.#stepHashes)
    for (const table of this.#entries.tables) {
      const { records } = table
      // A record of the active overlay can get an entry in place, and its key would not be collected.
      const takesAbsent = table === overlay.active
      for (const ref of table.withHashes(this.#nextHash, end))
        if (takesAbsent || !records.isAbsent(ref))
          this.#offer(records.chunk(ref).bytes, records.keyAt(ref), records.keyLength(ref))
    }
    this.#nextHash = end
    if (end === HASHES) return 'done'
    overlay.collectNewKeys(this.#added)
    return 'more'
  }

  cancel(): void {
    this.#entries.overlay.stopCollecting(this.#added)
  }

  /** Returns copies of the found entries of the slots below `end`, which are made on demand, and the cursor after them. */
  entries(end: number): { readonly found: Iterable<FoundEntry>; readonly next: ScanCursor | null } {
    const { positions, next } = this.#found.page()
    return { found: this.#lookUp(positions, end, 'copy'), next: cursorBelow(next, end) }
  }

  /** Returns the keys of the slots below `end`, or null if one of their entries expires between the log clock and `t`. */
  page(end: number, t: number, clock: number): KeyPage | null {
    const { positions, next } = this.#found.page()
    const keys: ScannedKey[] = []
    for (const { key, entry } of this.#lookUp(positions, end, 'view')) {
      const { value, deadline } = entry
      if (!isVisible(key, entry, clock, this.#slots.flushes)) continue
      if (isExpired(deadline, t)) return null
      keys.push({ key, kind: keyKindOf(key, decodeValue(value)), isExpiring: deadline !== 0 })
    }
    const cursor = cursorBelow(next, end)
    const slots = this.#slots.nonEmptyIn(this.#section.slots, cursor?.slot ?? end, limits.slots).length
    return {
      keys,
      examined: slots + Math.max(positions.length, Math.ceil(this.#work / ROW_WORK)),
      next: cursor,
    }
  }

  *#lookUp(positions: readonly ScanCursor[], end: number, take: Take): Generator<FoundEntry> {
    for (const { slot, after: key } of positions) {
      if (slot >= end) return
      const { table, ref } = this.#entries.locate(key, 0, key.length, this.#entries.hash(key))
      this.#entries.clearLastResult()
      const entry = ref === 0 ? null : entryIn(table, ref, take)
      if (entry !== null) yield { slot, key, entry }
    }
  }

  /** Estimates the work of one search, the remaining pages, and the store's work for all of them, from one record in `weight`. */
  #estimate(weight: number): { work: number; pages: number; storeWork: number } {
    let [work, pages, rowsInSlots, rowsInRange, rowBytes] = [0, 0, 0, 0, 0]
    for (const table of this.#entries.tables)
      for (const ref of table.withHashes(0, Math.ceil(HASHES / weight))) {
        const { records } = table
        const { bytes } = records.chunk(ref)
        const at = records.keyAt(ref)
        const length = records.keyLength(ref)
        work += weight * (1 + length / BYTES_PER_WORK)
        const slot = this.#slotIfAhead(bytes, at, length)
        if (slot < 0) continue
        rowsInSlots += weight
        rowBytes += weight * (length + records.valueLength(ref))
        if (!this.#hasPrefix(bytes, at, length)) continue
        rowsInRange += weight
        if (!this.#mayMatch(bytes, at, length)) continue
        work += weight * MATCH_WORK
        const pageBytes = length + (this.#section.returns === 'keys' ? 0 : records.valueLength(ref))
        pages += weight * Math.max(1 / this.#section.limit, pageBytes / PAGE_BYTES)
      }
    const seeks = this.#slots.nonEmptyIn(
      this.#section.slots,
      limits.slots,
      (rowsInSlots - rowsInRange) / SEEK_ROWS,
    ).length
    const rowWork = ROW_WORK + rowBytes / Math.max(1, rowsInSlots) / BYTES_PER_WORK
    const storeWork = WALK_ROWS * ROW_WORK + (rowsInRange + seeks * SEEK_ROWS) * rowWork
    return { work, pages: Math.max(1, pages), storeWork }
  }

  #offer(bytes: Uint8Array, at: number, length: number): void {
    if (!this.#hasPrefix(bytes, at, length) || !this.#mayMatch(bytes, at, length)) return
    const slot = this.#slotIfAhead(bytes, at, length)
    if (slot >= 0) this.#found.add(slot, bytes.subarray(at, at + length))
  }

  #hasPrefix(bytes: Uint8Array, at: number, length: number): boolean {
    const { prefix } = this.#section
    return compare(bytes, at, Math.min(length, prefix.length), prefix) === 0
  }

  /** A key that needs much backtracking is left to the caller, so that no pattern makes a step long. */
  #mayMatch(bytes: Uint8Array, at: number, length: number): boolean {
    return this.#glob?.matchesWithin(bytes, length, at + this.#section.prefix.length, at + length) !== false
  }

  /** Returns the key's slot, or -1 if the key is not in the scan's slots, lies behind its cursor, or is never listed (rule 38). */
  #slotIfAhead(bytes: Uint8Array, at: number, length: number): number {
    if (isCollectionKey(bytes, at, length)) return -1
    const { slots, after } = this.#section
    const slot = slotAt(bytes, at, length)
    if (((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) === 0) return -1
    return slot === this.#firstSlot && compare(bytes, at, length, after) <= 0 ? -1 : slot
  }
}

const cursorBelow = (next: ScanCursor | null, end: number): ScanCursor | null =>
  next !== null && next.slot < end ? next : cursorAt(end)

/** Returns true if the store reads all rows of the scan's slots with less than this work. */
function isWalkedWithin(work: number, slots: SlotTable, section: ScanSection): boolean {
  let left = work - WALK_ROWS * ROW_WORK
  for (const slot of slots.nonEmptyIn(section.slots, limits.slots, left / ROW_WORK)) {
    const { count, bytes } = slots.contentOf(slot)
    left -= count * ROW_WORK + bytes / BYTES_PER_WORK
    if (left <= 0) break
  }
  return left > 0
}

function compare(bytes: Uint8Array, at: number, length: number, other: Uint8Array): number {
  const common = Math.min(length, other.length)
  for (let index = 0; index < common; index += 1) {
    const difference = (bytes[at + index] ?? 0) - (other[index] ?? 0)
    if (difference !== 0) return difference
  }
  return length - other.length
}
