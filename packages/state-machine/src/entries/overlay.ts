// The entries that have not been written to the store yet (docs/internals/storage.md, "The state store"). They are in the active table and,
// during a checkpoint, also in the frozen table.
import { assert } from '../assert.ts'
import { EntryTable } from './entry-table.ts'

export class Overlay {
  #active: EntryTable = new EntryTable()
  #frozen: EntryTable | null = null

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
    this.#active = new EntryTable()
  }

  /** Drops the frozen table and returns it. */
  release(): EntryTable {
    const released = this.#frozen
    assert(released !== null, 'overlay: nothing to release')
    this.#frozen = null
    return released
  }
}
