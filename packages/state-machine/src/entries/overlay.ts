// The entries that have not been written to the store yet (docs/internals/storage.md, "The state store"). They are in the active table and,
// during a checkpoint, also in the frozen table.
import { assert } from '../assert.ts'
import { EntryTable } from './entry-table.ts'
import type { SpareChunks } from './spare-chunks.ts'

/** A list of new keys is given up at this length, which bounds its memory and the next step of its search. */
const COLLECTED_KEYS_MAX = 16_384

export class Overlay {
  readonly #chunks: SpareChunks | null
  #active: EntryTable
  #frozen: EntryTable | null = null
  readonly #newKeyLists: Set<Uint8Array[]> = new Set()

  constructor(chunks: SpareChunks | null = null) {
    this.#chunks = chunks
    this.#active = new EntryTable(chunks)
  }

  /** The table that receives writes. */
  get active(): EntryTable {
    return this.#active
  }

  /** The read-only table that the current checkpoint is writing, or null if no checkpoint is in progress. */
  get frozen(): EntryTable | null {
    return this.#frozen
  }

  /** The memory used by both tables, so that the host can enforce its limit on overlays. */
  get bytes(): number {
    return this.#active.bytes + (this.#frozen?.bytes ?? 0)
  }

  /** Freezes the active table in constant time. Only one table can be frozen at a time. */
  freeze(): void {
    assert(this.#frozen === null, 'overlay: frozen twice')
    this.#frozen = this.#active
    this.#active = new EntryTable(this.#chunks)
    this.#active.onNewKey = this.#frozen.onNewKey
  }

  /** Appends each key that enters the active table to the list, until `stopCollecting`. */
  collectNewKeys(keys: Uint8Array[]): void {
    this.#newKeyLists.add(keys)
    this.#active.onNewKey ??= (key) => {
      for (const list of this.#newKeyLists)
        if (list.push(key) === COLLECTED_KEYS_MAX) this.stopCollecting(list)
    }
  }

  /** Returns false if the list was given up, and may lack keys. */
  stopCollecting(keys: Uint8Array[]): boolean {
    const isWhole = this.#newKeyLists.delete(keys)
    if (this.#newKeyLists.size === 0) this.#active.onNewKey = null
    return isWhole
  }

  /** Drops the frozen table and returns it. */
  release(): EntryTable {
    const released = this.#frozen
    assert(released !== null, 'overlay: nothing to release')
    this.#frozen = null
    return released
  }
}
