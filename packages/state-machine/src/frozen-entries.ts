// Extracts the entries from a frozen view of a shard's rows, for backups. Checkpoints are atomic, so the entries form a point-in-time copy
// of the shard.
import { type CopiedEntry, limits } from '@quorate/protocol'
import { viewEntryRow } from './entries/entry.ts'
import { isVisible } from './entries/is-visible.ts'
import { decodeMachineHeader } from './machine-header.ts'
import { isFlushRow, rowKind } from './rows/row-kind.ts'
import type { CheckpointRow } from './shard-state.ts'
import { Flushes } from './slots/flushes.ts'
import { decodeContentRow } from './slots/slot-content.ts'
import { isServed } from './slots/slot-owner.ts'
import { SlotOwnership } from './slots/slot-ownership.ts'

export type RowPosition = Pick<CheckpointRow, 'kind' | 'slot' | 'key'>

const noKey = new Uint8Array(0)

const has = (slots: Uint8Array, slot: number): boolean => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0

/** Consumes the rows of one store view, in order. Throws `BadStateError` on an invalid row. */
export class FrozenEntries {
  /** The log clock of the checkpoint, in ms. */
  readonly clock: number
  readonly lastVersion: number
  /** A bitmap of the requested slots that this shard serves. This field, `count` and `bytes` are final once `hasMetadata` is true. */
  readonly slots: Uint8Array = new Uint8Array(limits.slots / 8)
  /** The number of entries in these slots, including expired and flushed entries that have not been removed yet. */
  count = 0
  bytes = 0
  /** True once all ownership and slot rows, which precede the entry rows, have been read. */
  hasMetadata = false
  /** True once there are no more entries to read. */
  isDone = false
  readonly #wanted: Uint8Array
  readonly #flushes: Flushes = new Flushes()

  /** `machine` is the encoded header (`Frozen.machine`) of the checkpoint being read. `wanted` is a bitmap of the slots to copy. */
  constructor(machine: Uint8Array, wanted: Uint8Array) {
    const { clock, lastVersion } = decodeMachineHeader(machine)
    this.clock = clock
    this.lastVersion = lastVersion
    this.#wanted = wanted
  }

  /**
   * Consumes the next batch of rows. An empty batch marks the end. Returns the entries to be copied, whose values are views of the rows.
   */
  take(rows: readonly CheckpointRow[]): CopiedEntry[] {
    const entries: CopiedEntry[] = []
    for (const row of rows) {
      if (row.kind === rowKind.ownership) this.#readOwnership(row)
      else if (isFlushRow(row)) this.#flushes.restore(row.slot, row.value)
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
   * Given the last row consumed, returns the position to seek to in order to skip sessions and slots that are not being copied. Returns
   * null if no seek is needed. Sets `isDone` if no slots remain.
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
    const { value, version, deadline, pinned, entryClass } = viewEntryRow(row)
    // Skip entries that had expired at the time of the checkpoint, even if they were not swept yet.
    if (!isVisible(key, { version, value, deadline }, this.clock, this.#flushes)) return
    entries.push({ key, value, version, expiresAt: deadline, pinned, entryClass })
  }
}
