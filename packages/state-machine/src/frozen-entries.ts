// Takes the entries out of one frozen generation of a shard's rows, for backups. A checkpoint is atomic, so they are the shard at one moment.
import { type CopiedEntry, limits } from '@quorate/protocol'
import { viewEntryRow } from './entries/entry.ts'
import { decodeMachineHeader } from './machine-header.ts'
import { rowKind } from './rows/row-kind.ts'
import type { CheckpointRow } from './shard-state.ts'
import { decodeContentRow } from './slots/slot-content.ts'
import { isServed } from './slots/slot-owner.ts'
import { SlotOwnership } from './slots/slot-ownership.ts'

export type RowPosition = Pick<CheckpointRow, 'kind' | 'slot' | 'key'>

const noKey = new Uint8Array(0)

const has = (slots: Uint8Array, slot: number): boolean => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0

/** Takes the rows of one view in their order. Throws `BadStateError` for an invalid one. */
export class FrozenEntries {
  /** The log clock of the checkpoint, ms. */
  readonly clock: number
  readonly lastVersion: number
  /** A bit for each slot that is wanted and served here. Complete, as the next two are, once `hasMetadata`. */
  readonly slots: Uint8Array = new Uint8Array(limits.slots / 8)
  /** How many entries these slots have, with expired ones that are not swept yet. */
  count = 0
  bytes = 0
  /** All rows have passed that come ahead of entries and say something about them. */
  hasMetadata = false
  /** No more entries follow. */
  isDone = false
  readonly #wanted: Uint8Array

  /** `machine` is `Frozen.machine` of the checkpoint that the view shows; `wanted` has a bit for each slot. */
  constructor(machine: Uint8Array, wanted: Uint8Array) {
    const { clock, lastVersion } = decodeMachineHeader(machine)
    this.clock = clock
    this.lastVersion = lastVersion
    this.#wanted = wanted
  }

  /** Takes the next rows; none at the end of the view. Returns the entries among them that belong to the copy, as views of their rows. */
  take(rows: readonly CheckpointRow[]): CopiedEntry[] {
    const entries: CopiedEntry[] = []
    for (const row of rows) {
      if (row.kind === rowKind.ownership) this.#readOwnership(row)
      else if (row.kind === rowKind.slot) this.#count(row)
      else this.hasMetadata = true
      if (row.kind === rowKind.entry && has(this.slots, row.slot)) this.#add(row, entries)
    }
    const last = rows.at(-1)
    if (last === undefined) this.hasMetadata = true
    this.isDone = last === undefined || last.kind > rowKind.entry
    return entries
  }

  /**
   * Returns where the view should go on behind this row, the last one that was taken: sessions, and slots that are not copied, need not be
   * read. Null if it just goes on. Ends the copy if no slot is left.
   */
  nextSeek({ kind, slot }: RowPosition): RowPosition | null {
    if (this.isDone || !this.hasMetadata || (kind === rowKind.entry && has(this.slots, slot))) return null
    let next = kind === rowKind.entry ? slot + 1 : 0
    while (next < limits.slots && !has(this.slots, next)) next += 1
    this.isDone = next === limits.slots
    return this.isDone ? null : { kind: rowKind.entry, slot: next, key: noKey }
  }

  #readOwnership({ slot, key, value }: CheckpointRow): void {
    const ownership = new SlotOwnership()
    ownership.restore(slot, key, value)
    for (let each = 0; each < limits.slots; each += 1)
      if (has(this.#wanted, each) && isServed(ownership.ownerOf(each).state))
        this.slots[each >> 3] = (this.slots[each >> 3] ?? 0) | (1 << (each & 7))
  }

  #count({ slot, key, value }: CheckpointRow): void {
    if (!has(this.slots, slot)) return
    const { count, bytes } = decodeContentRow(slot, key, value)
    this.count += count
    this.bytes += bytes
  }

  #add({ key, value: row }: CheckpointRow, entries: CopiedEntry[]): void {
    const { value, version, deadline, pinned } = viewEntryRow(row)
    // It is absent for everybody at this clock, whether it has been swept or not.
    if (deadline !== 0 && deadline <= this.clock) return
    entries.push({ key, value, version, expiresAt: deadline, pinned })
  }
}
