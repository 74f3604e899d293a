// The clock's hand over the rows of the store, for a shard that does not fit into memory. It moves in (slot, key) order.
import { isCollectionKey, keyAfterDatabase, lastPageKey, limits } from '@quorate/protocol'
import { viewEntryRow } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { WalkPosition } from '../entries/walk-position.ts'
import type { EntryWalk, WalkedEntries } from '../reads/shard-scan.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { isKept } from './kept-entries.ts'
import type { S3Fifo } from './s3-fifo.ts'
import { bytesFreedBy, type VictimBatch } from './victim-batch.ts'

/** The limits of one page. Within them, a page has twice as many rows as victims are missing. */
const PAGE_ROWS = { min: 8, max: 512 }
const PAGE_BYTES = 2_097_152

/** An entry that the cursor has passed because it was in use. */
export interface SparedEntry {
  readonly key: Uint8Array
  readonly version: number
  readonly freedBytes: number
  readonly uses: number
  readonly isKept: boolean
}

export interface StorePage {
  readonly walk: EntryWalk
  /** The slot at which the next page begins if the walk returns all its rows. */
  readonly end: number
}

const noKey = new Uint8Array(0)

export class StoreCursor {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  readonly #policy: S3Fifo
  readonly #position: WalkPosition = new WalkPosition()

  constructor(known: InMemoryEntries, slots: SlotTable, policy: S3Fifo) {
    this.#known = known
    this.#slots = slots
    this.#policy = policy
  }

  rewind(): void {
    this.#position.moveTo(0)
  }

  /** Plans the next page, or returns null at the end of the store. */
  plan({ request, victims }: VictimBatch): StorePage | null {
    const position = this.#position
    const limit = Math.max(PAGE_ROWS.min, Math.min(PAGE_ROWS.max, 2 * (request.count - victims.length)))
    const slots: number[] = []
    let filled = this.#slots.nextNonEmpty(position.slot)
    for (; filled !== null && slots.length < limit; filled = this.#slots.nextNonEmpty(filled.slot + 1))
      if (this.#mayHaveVictims(filled.slot)) slots.push(filled.slot)
    if (slots.length === 0) return null
    const key = slots[0] === position.slot ? position.nextKey : noKey
    const walk = { kind: rowKind.entry, slots, key, prefix: noKey, limit, bytesMax: PAGE_BYTES }
    return { walk, end: filled?.slot ?? limits.slots }
  }

  /**
   * Examines rows until the batch is full. A row may be outdated by now. That is harmless, because only its version leaves this class, and
   * apply compares that with the current entry (rule 23).
   */
  complete(
    { end }: StorePage,
    { rows, isWhole }: WalkedEntries,
    batch: VictimBatch,
    spared: SparedEntry[],
  ): void {
    const found = batch.victims.length
    let taken = 0
    for (; taken < rows.length && !batch.isFull; taken++) {
      const row = rows[taken]
      if (row !== undefined) this.#examine(row, batch, spared)
    }
    const last = rows[taken - 1]
    if (last === undefined || (isWhole && taken === rows.length)) return this.#position.moveTo(end)
    // A pinned database may be far larger than the rest of the shard, and has no victims.
    const skipped = batch.victims.length === found ? keyAfterDatabase(last.key) : undefined
    this.#position.moveTo(last.slot, skipped ?? lastPageKey(last.key) ?? last.key)
  }

  /** An eviction in a slot that has moved away or is still arriving would be ignored. */
  #mayHaveVictims(slot: number): boolean {
    const { bytes, pinnedBytes } = this.#slots.contentOf(slot)
    return pinnedBytes < bytes && this.#slots.isServed(slot)
  }

  #examine({ key, value }: WalkedEntries['rows'][number], batch: VictimBatch, spared: SparedEntry[]): void {
    if (isCollectionKey(key)) return
    const hash = this.#known.hash(key)
    // The hand over the overlays examines this key.
    if (this.#known.isDirty(key, hash)) return
    const entry = viewEntryRow(value)
    const kept = isKept(entry)
    if (entry.pinned || (kept && batch.sparesKept) || this.#policy.isQueued(entry.version)) return
    const { version } = entry
    const uses = this.#policy.age(hash)
    if (uses === 0) batch.add(Uint8Array.from(key), version, bytesFreedBy(key, entry), kept)
    else if (batch.request.isUrgent)
      spared.push({ key, version, freedBytes: bytesFreedBy(key, entry), uses, isKept: kept })
  }
}
