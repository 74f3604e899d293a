// Builds scan pages by merging rows from the store with newer entries in memory.
import {
  compareBytes,
  decodeValue,
  isCollectionKey,
  type KeyPage,
  keyKindOf,
  lastPageKey,
  limits,
  nextSlotIn,
  type Page,
  type ScannedEntry,
  scannedEntryBytes,
  type ScannedKey,
  type ScanCursor,
  type ScanSection,
  stagedEntryBytes,
  startsWith,
} from '@quorate/protocol'
import { decodeEntryRow, type ShardEntry, entryValue, isExpired, viewEntryRow } from '../entries/entry.ts'
import { isVisible } from '../entries/is-visible.ts'
import type { EntryTable } from '../entries/entry-table.ts'
import type { Overlay } from '../entries/overlay.ts'
import type { CopyPageEntry, CopiedPage, CopyRequest } from './shard-copy.ts'
import { RecordsBySlot } from './records-by-slot.ts'
import { type KeyBounds, recordsInOrder } from './records-in-order.ts'
import type { EntryWalk, ScanTicket, WalkedEntries } from './shard-scan.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** 1 MiB. A page ends as soon as it reaches this size, so its last entry may exceed the limit by up to another MiB. */
export const PAGE_BYTES = 1_048_576
/** The maximum number of slots searched for one page. This keeps a page to a few milliseconds even if no key matches the prefix. */
const PAGE_SLOTS = 256

export interface PagePlan {
  /** The slot at which the page ends (exclusive). */
  readonly end: number
  /** The rows to read; null if the store has none. */
  readonly walk: EntryWalk | null
}

type PagedEntry = Pick<ShardEntry, 'value' | 'version' | 'deadline' | 'pinned' | 'entryClass'>

/** A `view` of a value is valid only until the next write. */
export type Take = 'copy' | 'view'

export interface FoundEntry {
  readonly slot: number
  readonly key: Uint8Array
  readonly entry: PagedEntry
}

interface Candidate {
  readonly key: Uint8Array
  /** Decodes the entry on demand. Returns null if the entry was deleted. */
  readonly entry: (take: Take) => PagedEntry | null
}

export class PageReader {
  readonly #overlay: Overlay
  readonly #slots: SlotTable
  /** Each table's index by slot. The map is weak, so that an index is freed with its table. */
  readonly #bySlot: WeakMap<EntryTable, RecordsBySlot> = new WeakMap()

  constructor(overlay: Overlay, slots: SlotTable) {
    this.#overlay = overlay
    this.#slots = slots
  }

  /** Plans the next page. Returns null if this shard does not serve the page's first slot. */
  plan({ slots, after, prefix, limit }: ScanSection): PagePlan | null {
    const first = firstSlot(slots)
    const unserved = this.#slots.firstUnserved(slots)
    if (unserved === first) return null
    const filled = this.#slots.nonEmptyIn(slots, unserved, PAGE_SLOTS + 1)
    const end = filled[PAGE_SLOTS] ?? unserved
    if (filled.length === 0) return { end, walk: null }
    const key = after.length > 0 && filled[0] === first ? keyAfter(after) : prefix
    const walked = filled.slice(0, PAGE_SLOTS)
    return { end, walk: { kind: rowKind.entry, slots: walked, key, prefix, limit, bytesMax: PAGE_BYTES } }
  }

  /**
   * Returns whether this shard still serves all slots of the page. Any changes to those slots since the page was planned are in the
   * overlays.
   */
  serves({ slots }: ScanSection, end: number): boolean {
    return this.#slots.firstUnserved(slots) >= end
  }

  /** Builds the page. Returns null if an entry expires between the log clock and `t`, in which case the log clock must advance first. */
  read(
    { section, end, t }: Pick<ScanTicket, 'section' | 'end' | 't'>,
    walked: WalkedEntries,
    clock: number,
  ): Page | null {
    const found = this.#walk(section, end, walked)
    return this.pageOf({ section, t }, found, cursorAfterPage(section, end, walked), clock)
  }

  /** Like `read`, for copies of entries in the order of a scan. `next` is the cursor after the last of them. */
  pageOf(
    { section, t }: Pick<ScanTicket, 'section' | 't'>,
    found: Iterable<FoundEntry>,
    next: ScanCursor | null,
    clock: number,
  ): Page | null {
    const entries: ScannedEntry[] = []
    let bytes = 0
    for (const { slot, key, entry } of found) {
      if (isCollectionKey(key) || !isVisible(key, entry, clock, this.#slots.flushes)) continue
      if (isExpired(entry.deadline, t)) return null
      const scanned = { key, version: entry.version, value: entryValue(entry), expiresAt: entry.deadline }
      entries.push(entry.pinned ? { ...scanned, pinned: true } : scanned)
      bytes += scannedEntryBytes(scanned)
      if (entries.length === section.limit || bytes >= PAGE_BYTES)
        return { entries, next: { slot, after: key } }
    }
    return { entries, next }
  }

  /** Like `read`, but copies no values. */
  readKeys(
    { section, end, t }: Pick<ScanTicket, 'section' | 'end' | 't'>,
    walked: WalkedEntries,
    clock: number,
  ): KeyPage | null {
    const keys: ScannedKey[] = []
    let bytes = 0
    const pageUpTo = (next: ScanCursor | null): KeyPage => {
      const slots = this.#slots.nonEmptyIn(section.slots, next?.slot ?? end, PAGE_SLOTS).length
      return { keys, examined: slots + Math.max(walked.rows.length, keys.length), next }
    }
    for (const { slot, key, entry } of this.#walk(section, end, walked, 'view')) {
      if (isCollectionKey(key) || !isVisible(key, entry, clock, this.#slots.flushes)) continue
      if (isExpired(entry.deadline, t)) return null
      const kind = keyKindOf(key, decodeValue(entry.value))
      keys.push({ key, kind, isExpiring: entry.deadline !== 0 })
      bytes += key.length
      if (keys.length === section.limit || bytes >= PAGE_BYTES) return pageUpTo({ slot, after: key })
    }
    return pageUpTo(cursorAfterPage(section, end, walked))
  }

  /** Builds a page for a copy. It includes expired entries and ignores the state of their slots. */
  copy(
    { slots, after, prefix = noKey, limit, bytesMax, values, areViews = false, isFlushed }: CopyRequest,
    { rows, isWhole }: WalkedEntries,
  ): CopiedPage {
    const section = { slots: bitmapOf(slots), after, prefix }
    const take = areViews ? 'view' : 'copy'
    const entries: CopyPageEntry[] = []
    let bytes = 0
    for (const { slot, key, entry } of this.#walk(section, limits.slots, { rows, isWhole }, take)) {
      if (isFlushed !== undefined && this.#slots.flushes.hides(key, entry) !== isFlushed) continue
      const { version, deadline, pinned, entryClass } = entry
      const copied = {
        key,
        version,
        ...(values ? { value: entryValue(entry), expiresAt: deadline, pinned, entryClass } : {}),
      }
      entries.push(copied)
      bytes += copied.value === undefined ? key.length : stagedEntryBytes({ key, value: copied.value })
      if (entries.length === limit || bytes >= bytesMax) return { entries, next: { slot, after: key } }
    }
    return { entries, next: cursorAfter(rows, isWhole) }
  }

  /** Plans the next page of a copy; null if the store has no rows for it. */
  planCopy({ slots, after, prefix = noKey, limit, bytesMax }: CopyRequest): EntryWalk | null {
    const filled = this.#slots.nonEmptyIn(bitmapOf(slots), limits.slots, limits.slots)
    if (filled.length === 0) return null
    const key = after.length > 0 && filled[0] === slots[0] ? keyAfter(after) : prefix
    return { kind: rowKind.entry, slots: filled, key, prefix, limit, bytesMax }
  }

  /**
   * Yields the entries of the slots below `end`, in (slot, key) order. If the store has more rows than were fetched, stops at the last
   * fetched row.
   */
  *#walk(
    section: Pick<ScanSection, 'slots' | 'after' | 'prefix'>,
    end: number,
    { rows, isWhole }: WalkedEntries,
    take: Take = 'copy',
  ): Generator<FoundEntry> {
    const first = firstSlot(section.slots)
    const last = isWhole ? undefined : rows.at(-1)
    let at = 0
    for (const slot of this.#slotsOf(section.slots, end, rows)) {
      const from = at
      while (rows[at]?.slot === slot) at += 1
      const isLast = last?.slot === slot
      const after = slot === first ? section.after : noKey
      const range = { prefix: section.prefix, after, last: isLast ? last.key : null }
      let candidates: IterableIterator<Candidate> = rows.slice(from, at).map(stored).values()
      // The active table is merged last, so its newer entries replace those of the frozen table.
      for (const table of [this.#overlay.frozen, this.#overlay.active])
        if (table !== null && table.count > 0)
          candidates = merged(candidates, this.#dirty(table, slot, range))
      for (const { key, entry: make } of candidates) {
        const entry = make(take)
        if (entry !== null) yield { slot, key, entry }
      }
      if (isLast) return
    }
  }

  /** Returns the slots that have entries now, or had entries when the store was read. */
  #slotsOf(slots: Uint8Array, end: number, rows: WalkedEntries['rows']): Iterable<number> {
    const filled = this.#slots.nonEmptyIn(slots, end, limits.slots)
    const walked = new Set(rows.map(({ slot }) => slot))
    for (const slot of filled) walked.delete(slot)
    return walked.size === 0 ? filled : [...filled, ...walked].toSorted((left, right) => left - right)
  }

  /** Yields the slot's entries in one table of the overlay, sorted by key. */
  *#dirty(table: EntryTable, slot: number, range: KeyBounds): Generator<Candidate> {
    for (const ref of recordsInOrder(table.records, this.#recordsOf(table).of(slot), range))
      yield {
        key: table.key(ref),
        entry: (take) => entryIn(table, ref, take),
      }
  }

  #recordsOf(table: EntryTable): RecordsBySlot {
    let records = this.#bySlot.get(table)
    if (records === undefined) {
      records = new RecordsBySlot(table)
      this.#bySlot.set(table, records)
    }
    return records
  }
}

const noKey = new Uint8Array(0)

/** Returns the cursor for the next page, or null if the store has no more rows. */
function cursorAfter(rows: WalkedEntries['rows'], isWhole: boolean): ScanCursor | null {
  const last = isWhole ? undefined : rows.at(-1)
  return last === undefined ? null : { slot: last.slot, after: new Uint8Array(last.key) }
}

/** Returns the cursor after a scan page that used up its rows. */
function cursorAfterPage(
  { prefix }: ScanSection,
  end: number,
  { rows, isWhole }: WalkedEntries,
): ScanCursor | null {
  return skipPages(cursorAfter(rows, isWhole), prefix) ?? cursorAt(end)
}

/** Returns the cursor at the beginning of a slot, or null after the last slot. */
export const cursorAt = (slot: number): ScanCursor | null =>
  slot === limits.slots ? null : { slot, after: noKey }

/** Moves a cursor that lies among the pages of collections past all of them, because a scan shows none. */
function skipPages(cursor: ScanCursor | null, prefix: Uint8Array): ScanCursor | null {
  if (cursor === null) return null
  const after = lastPageKey(cursor.after)
  return after !== undefined && startsWith(after, prefix) ? { slot: cursor.slot, after } : cursor
}

function bitmapOf(slots: readonly number[]): Uint8Array {
  const bitmap = new Uint8Array(limits.slots / 8)
  for (const slot of slots) bitmap[slot >> 3] = (bitmap[slot >> 3] ?? 0) | (1 << (slot & 7))
  return bitmap
}

function stored({ key, value }: WalkedEntries['rows'][number]): Candidate {
  return { key, entry: (take) => (take === 'copy' ? decodeEntryRow(key, value) : viewEntryRow(value)) }
}

export function entryIn(table: EntryTable, ref: number, take: Take): PagedEntry | null {
  if (take === 'copy') return table.known(ref)
  return table.records.isAbsent(ref) ? null : table.view(ref)
}

/** Merges two lists in key order. If a key is in both lists, `newer` wins. */
function* merged(older: Iterator<Candidate>, newer: Iterable<Candidate>): Generator<Candidate> {
  let next = older.next()
  for (const candidate of newer) {
    for (; next.done !== true && compareBytes(next.value.key, candidate.key) < 0; next = older.next())
      yield next.value
    if (next.done !== true && compareBytes(next.value.key, candidate.key) === 0) next = older.next()
    yield candidate
  }
  for (; next.done !== true; next = older.next()) yield next.value
}

/** Returns the lowest slot in a bitmap. The bitmap must not be empty. */
export const firstSlot = (slots: Uint8Array): number => nextSlotIn(slots, 0)

/** Returns the smallest key greater than `key`. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}
