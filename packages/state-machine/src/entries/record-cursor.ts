// A position among the records of a table that stays valid while the table changes, as the hand of a clock needs it.
import type { EntryTable } from './entry-table.ts'
import type { RecordChunk } from './record-chunk.ts'

export class RecordCursor {
  #ref = 0
  /** The chunk that held `#ref`. If it has been freed since, its number may belong to a chunk with other record boundaries. */
  #chunk: RecordChunk | null = null

  /** Moves to the next record and returns it, even if it is superseded. At the end, returns 0 and starts over. */
  next({ records }: EntryTable): number {
    const ref = this.#ref
    this.#ref = ref === 0 || records.chunk(ref) === this.#chunk ? records.next(ref) : records.afterChunk(ref)
    this.#chunk = records.chunk(this.#ref)
    return this.#ref
  }

  reset(): void {
    this.#ref = 0
    this.#chunk = null
  }
}
