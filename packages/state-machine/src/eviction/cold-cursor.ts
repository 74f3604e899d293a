/**
 * Finds victims among the entries that memory does not know. Nobody has used them for longer than any entry in memory, or since the
 * process began. The cursor goes through the store in (slot, key) order, round and round.
 */
import type { Victim } from '@quorate/protocol'
import { decodeEntryRow } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { RowScan } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** Rows of one scan, and below about how many bytes they have: 256 KiB. */
const SCAN_ROWS_MAX = 64
const SCAN_BYTES = 262_144

export interface ColdScan extends RowScan {
  /** Victims that `complete` has found: entries that memory still does not know. */
  readonly victims: readonly Victim[]
}

const noKey = new Uint8Array(0)

export class ColdCursor {
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  #slot = 0
  #key: Uint8Array = noKey

  constructor(known: InMemoryEntries, slots: SlotTable) {
    this.#known = known
    this.#slots = slots
  }

  /** Returns the next scan; null if the shard holds no entry in a slot that it serves. One scan at a time. */
  scan(): ColdScan | null {
    const filled = this.#nextServed(this.#slot) ?? this.#nextServed(0)
    if (filled === null) return null
    if (filled.slot !== this.#slot) this.#key = noKey
    this.#slot = filled.slot
    const limit = Math.max(1, Math.min(SCAN_ROWS_MAX, Math.floor(SCAN_BYTES / filled.averageBytes)))
    const victims: Victim[] = []
    return {
      kind: rowKind.entry,
      slot: filled.slot,
      key: this.#key,
      limit,
      victims,
      complete: (rows) => {
        for (const { key, value } of rows) this.#considerVictim(key, value, victims)
        this.#move(filled.slot, rows.length < limit ? undefined : rows.at(-1)?.key)
      },
    }
  }

  /** Returns the next served slot. Slots that have moved away, or are arriving, are not this shard's to change. */
  #nextServed(from: number): ReturnType<SlotTable['nextNonEmpty']> {
    let filled = this.#slots.nextNonEmpty(from)
    while (filled !== null && !this.#slots.isServed(filled.slot))
      filled = this.#slots.nextNonEmpty(filled.slot + 1)
    return filled
  }

  #considerVictim(key: Uint8Array, row: Uint8Array, victims: Victim[]): void {
    const hash = this.#known.hash(key)
    const { ref } = this.#known.locate(key, 0, key.length, hash)
    this.#known.clearLastResult()
    // The eviction hand decides on entries in memory. Besides, an overlay may know a newer version than this row.
    if (ref !== 0) return
    const { pinned, version } = decodeEntryRow(key, row)
    if (!pinned) victims.push({ key: key.slice(), version })
  }

  /** Goes on behind `last`, or with the next slot if `last` is undefined. */
  #move(slot: number, last: Uint8Array | undefined): void {
    this.#slot = last === undefined ? slot + 1 : slot
    this.#key = noKey
    if (last === undefined) return
    // The least key above `last`.
    this.#key = new Uint8Array(last.length + 1)
    this.#key.set(last)
  }
}
