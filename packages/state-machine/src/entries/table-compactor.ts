// Frees the memory of a table's dead records. It moves the live records out of the chunk with the most dead bytes, and frees that chunk.
import type { EntryTable } from './entry-table.ts'

/** The fixed cost of moving one record, as the number of bytes that could be copied in the same time. */
export const RECORD_WORK = 512

export class TableCompactor {
  readonly #table: EntryTable
  /** The next record of the chunk that is being emptied, or 0. Nothing is appended to that chunk, and only this class frees it. */
  #ref = 0

  constructor(table: EntryTable) {
    this.#table = table
  }

  isDue(deadBytesMax: number): boolean {
    const table = this.#table
    return this.#ref !== 0 || table.deadBytes > deadBytesMax || table.records.firstDraining() !== 0
  }

  /** Copies about `work` bytes at most. */
  run(deadBytesMax: number, work: number): void {
    const table = this.#table
    const { records } = table
    for (let left = work; left > 0;) {
      if (this.#ref === 0) {
        this.#ref = table.deadBytes > deadBytesMax ? records.firstOfDeadest() : records.firstDraining()
        if (this.#ref === 0) return
        records.seal(this.#ref)
      }
      const ref = this.#ref
      if (records.isSuperseded(ref)) left -= RECORD_WORK / 8
      else {
        left -= RECORD_WORK + records.countedBytes(ref)
        table.move(ref)
      }
      const next = records.next(ref)
      this.#ref = records.inSameChunk(next, ref) ? next : 0
      if (this.#ref === 0) table.freeChunk(ref)
    }
  }
}
