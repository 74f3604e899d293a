/**
 * Finds eviction victims among the entries that are only in the store. These entries were used less recently than any entry in memory, or
 * not at all since the process started. The cursor cycles through the store in (slot, key) order.
 */
import { isCollectionKey, keyAfterDatabase, lastPageKey, type Victim } from '@quorate/protocol'
import { collectionOf, decodeEntryRow } from '../entries/entry.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { RowScan } from '../replicated-state.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'

/** A scan reads at most this many rows, and roughly at most `SCAN_BYTES` (256 KiB). */
const SCAN_ROWS_MAX = 64
const SCAN_BYTES = 262_144

export interface ColdVictim extends Victim {
  /** If the victim is a collection's head, the size of the pages that go with it. */
  readonly pageBytes?: number
}

export interface ColdScan extends RowScan {
  /** Filled in by `complete` with the scanned entries that are evictable and still not in memory. */
  readonly victims: readonly ColdVictim[]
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

  /** Returns the next scan, or null if all served slots are empty. Only one scan may be in flight at a time. */
  scan(): ColdScan | null {
    const filled = this.#nextServed(this.#slot) ?? this.#nextServed(0)
    if (filled === null) return null
    if (filled.slot !== this.#slot) this.#key = noKey
    this.#slot = filled.slot
    const limit = Math.max(1, Math.min(SCAN_ROWS_MAX, Math.floor(SCAN_BYTES / filled.averageBytes)))
    const victims: ColdVictim[] = []
    return {
      kind: rowKind.entry,
      slot: filled.slot,
      key: this.#key,
      limit,
      victims,
      complete: (rows) => {
        for (const { key, value } of rows) this.#considerVictim(key, value, victims)
        this.#move(filled.slot, rows.length < limit ? undefined : rows.at(-1)?.key)
        // A pinned database may be far larger than the rest of the shard, and has no victims.
        if (victims.length === 0) this.#key = keyAfterDatabase(this.#key) ?? this.#key
      },
    }
  }

  /** Returns the next served slot that has entries. This shard must not modify slots that have moved away or are still arriving. */
  #nextServed(from: number): ReturnType<SlotTable['nextNonEmpty']> {
    let filled = this.#slots.nextNonEmpty(from)
    while (filled !== null && !this.#slots.isServed(filled.slot))
      filled = this.#slots.nextNonEmpty(filled.slot + 1)
    return filled
  }

  #considerVictim(key: Uint8Array, row: Uint8Array, victims: ColdVictim[]): void {
    if (isCollectionKey(key)) return
    const hash = this.#known.hash(key)
    const { ref } = this.#known.locate(key, 0, key.length, hash)
    this.#known.clearLastResult()
    // Skip entries that are in memory. `EvictionHand` chooses victims among those, and memory may hold a newer version than this row.
    if (ref !== 0) return
    const { pinned, version, value } = decodeEntryRow(key, row)
    if (pinned) return
    const collection = collectionOf(value)
    victims.push({ key: key.slice(), version, ...(collection && { pageBytes: collection.pageBytes }) })
  }

  /** Moves the cursor past the key `last`, or to the next slot if `last` is undefined. */
  #move(slot: number, last: Uint8Array | undefined): void {
    this.#slot = last === undefined ? slot + 1 : slot
    this.#key = noKey
    if (last === undefined) return
    // Appending a zero byte gives the smallest key greater than `last`.
    this.#key = new Uint8Array(last.length + 1)
    this.#key.set(lastPageKey(last) ?? last)
  }
}
