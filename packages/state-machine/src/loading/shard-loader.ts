/**
 * Walks a shard's entries in the background, while the shard serves (docs/internals/memory.md, "Loading"). It caches the rows that fit into
 * memory, and builds the index of cold keys from the others. The host drives it page by page:
 *
 *     const page = state.cache.beginLoad()
 *     page.complete(await store.walk(..., page.walk))
 *
 * A node loads one shard at a time. The loader walks again when the cold entries would all fit, for example after deletions.
 */
import { limits } from '@quorate/protocol'
import { entryBytes, type EntryFields, viewEntryRow } from '../entries/entry.ts'
import type { EntryTable } from '../entries/entry-table.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { WalkPosition } from '../entries/walk-position.ts'
import type { ReadState } from '../reads/read-state.ts'
import { RecordsBySlot } from '../reads/records-by-slot.ts'
import { recordsInOrder } from '../reads/records-in-order.ts'
import type { EntryWalk, WalkedEntries } from '../reads/shard-scan.ts'
import { BadStateError } from '../rows/bad-state-error.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** The limits of a page, which is loaded within one turn of the event loop. */
const PAGE_ROWS = 1_024
const PAGE_BYTES = 1_048_576
const PAGE_SLOTS = 256

export interface LoadPage {
  /** Null if the store has no rows for this page. */
  readonly walk: EntryWalk | null
  /** Ignores the rows if they may have become stale (rule 27). Throws `BadStateError` on an invalid or missing row. */
  readonly complete: (walked: WalkedEntries) => void
}

/** Receives each entry once, during the first walk after a restore. Keys and values are views. */
export interface LoadListener {
  loaded(key: Uint8Array, hash: number, slot: number, entry: EntryFields): void
  finished(): void
}

const noKey = new Uint8Array(0)

export class ShardLoader {
  readonly #now: ReadState
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  readonly #listeners: readonly LoadListener[]
  /** The position of the current walk, or of the last one. */
  #position: WalkPosition = WalkPosition.atEnd()
  /** The position of the first walk. A new shard needs none. */
  #first: WalkPosition = this.#position
  /** Invariant during the first walk: the number of entries that `#first` has passed. */
  #count = 0
  readonly #bySlot: WeakMap<EntryTable, RecordsBySlot> = new WeakMap()

  constructor(now: ReadState, known: InMemoryEntries, slots: SlotTable, listeners: readonly LoadListener[]) {
    this.#now = now
    this.#known = known
    this.#slots = slots
    this.#listeners = listeners
  }

  /** True once the listeners have seen all entries. */
  get hasLoaded(): boolean {
    return this.#first.isAtEnd
  }

  /** True if `begin` has work to do. */
  get isDue(): boolean {
    if (!this.#position.isAtEnd) return true
    const { hot } = this.#known
    return hot.cold.isComplete
      ? hot.cold.count > 0 && hot.canHoldCold
      : hot.canIndex(this.#slots.totals.count)
  }

  /** Records that the store has entries of which memory knows nothing. */
  restored(): void {
    this.#first = this.#known.hot.cold.reset()
    this.#position = this.#first
  }

  /** Returns true if the listeners have seen the key bytes[at..at + length), or would have if it had existed. */
  hasPassed(bytes: Uint8Array, at: number, length: number): boolean {
    return this.#first.hasPassed(bytes, at, length)
  }

  /** Called when apply creates (1) or removes (-1) an entry. */
  countEntry(bytes: Uint8Array, at: number, length: number, change: 1 | -1): void {
    if (!this.hasLoaded && this.hasPassed(bytes, at, length)) this.#count += change
  }

  /** Starts the next page. Call only while `isDue`, and for one page at a time. */
  begin(): LoadPage {
    const { cold } = this.#known.hot
    if (this.#position.isAtEnd) this.#position = cold.isComplete ? new WalkPosition() : cold.reset()
    const position = this.#position
    const filled = this.#filledSlots(position.slot, limits.slots, PAGE_SLOTS + 1)
    const slots = filled.slice(0, PAGE_SLOTS)
    const end = filled[PAGE_SLOTS] ?? limits.slots
    const key = slots[0] === position.slot ? position.nextKey : noKey
    const walk = { kind: rowKind.entry, slots, key, prefix: noKey, limit: PAGE_ROWS, bytesMax: PAGE_BYTES }
    const { releases } = this.#now
    return {
      walk: slots.length === 0 ? null : walk,
      complete: (walked) => {
        if (releases === this.#now.releases) this.#complete(walked, end)
      },
    }
  }

  #complete({ rows, isWhole }: WalkedEntries, end: number): void {
    const last = isWhole ? undefined : rows.at(-1)
    const next = new WalkPosition()
    next.moveTo(last?.slot ?? end, last?.key)
    const isFirst = !this.hasLoaded
    if (isFirst) this.#reportDirty(next)
    // The position moves first, so that the index covers the keys of this page. Nothing may be dropped from memory until it holds them.
    this.#position.moveTo(next.slot, next.after)
    for (const { slot, key, value } of rows) this.#load(key, slot, value, isFirst)
    if (isFirst && this.hasLoaded) this.#finish()
  }

  #load(key: Uint8Array, slot: number, row: Uint8Array, isFirst: boolean): void {
    const known = this.#known
    const { hot } = known
    const hash = known.hash(key)
    // The row is outdated. No checkpoint has finished since it was requested, so any newer change is still in an overlay.
    if (known.isDirty(key, hash)) return
    const entry = viewEntryRow(row)
    if (isFirst) this.#report(key, hash, slot, entry)
    if (known.has(key, 0, key.length, hash)) return
    const size = entryBytes(key, entry)
    const isIndexing = hot.cold.isBuiltBy(this.#position)
    if (hot.hasRoomFor(size)) {
      if (!isIndexing) hot.cold.remove(key, 0, key.length, hash, size)
      hot.insert(key, hash, entry)
    } else if (isIndexing) hot.cold.add(key, 0, key.length, hash, size)
  }

  /** Reports the entries up to `next` that are newer than the store. */
  #reportDirty(next: WalkPosition): void {
    const { active, frozen } = this.#known.overlay
    const slots = this.#filledSlots(this.#position.slot, next.slot + 1, limits.slots)
    for (const table of [frozen, active]) {
      if (table === null || table.count === 0) continue
      const bySlot = this.#bySlot.get(table) ?? new RecordsBySlot(table)
      this.#bySlot.set(table, bySlot)
      for (const slot of slots) {
        const after = slot === this.#position.slot ? this.#position.after : noKey
        const range = { prefix: noKey, after, last: slot === next.slot ? next.after : null }
        for (const ref of recordsInOrder(table.records, bySlot.of(slot), range))
          this.#reportRecord(table, ref, slot)
      }
    }
  }

  #reportRecord(table: EntryTable, ref: number, slot: number): void {
    const { records } = table
    const { active } = this.#known.overlay
    const [key, hash] = [table.key(ref), records.keyHash(ref)]
    if (records.isAbsent(ref) || (table !== active && active.find(key, 0, key.length, hash) !== 0)) return
    this.#report(key, hash, slot, table.view(ref))
  }

  #report(key: Uint8Array, hash: number, slot: number, entry: EntryFields): void {
    this.#count += 1
    for (const listener of this.#listeners) listener.loaded(key, hash, slot, entry)
  }

  #finish(): void {
    const { count } = this.#slots.totals
    // A row that the walk has missed would count as absent from now on, on this replica alone.
    if (this.#count !== count) {
      this.#known.hot.cold.reset()
      throw new BadStateError(`the store has ${this.#count} entries, but the slots add up to ${count}`)
    }
    for (const listener of this.#listeners) listener.finished()
  }

  /** Returns up to `limit` slots in [from, end) that have entries, whether or not they are served. */
  #filledSlots(from: number, end: number, limit: number): number[] {
    const slots: number[] = []
    let filled = this.#slots.nextNonEmpty(from)
    for (
      ;
      filled !== null && filled.slot < end && slots.length < limit;
      filled = this.#slots.nextNonEmpty(filled.slot + 1)
    )
      slots.push(filled.slot)
    return slots
  }
}
