// The lookup results for the keys of a log entry's commands, in command order. The arrays are reused for the next log entry.
import type { EntryTable } from './entry-table.ts'

export class LookedUpKeys {
  #hashes: Int32Array = new Int32Array(0)
  #refs: Int32Array = new Int32Array(0)
  #count = 0
  #table: EntryTable | null = null

  get count(): number {
    return this.#count
  }

  /** Starts a new log entry. Record references point into `table`, which is the overlay's active table. */
  begin(table: EntryTable): void {
    this.#count = 0
    this.#table = table
  }

  /** Finishes the log entry and drops the reference to the table, so that the table can be freed. */
  end(): void {
    this.#count = 0
    this.#table = null
  }

  reserve(more: number): void {
    const count = this.#count + more
    if (count <= this.#hashes.length) return
    const [hashes, refs] = [this.#hashes, this.#refs]
    const length = Math.max(count, 2 * hashes.length)
    this.#hashes = new Int32Array(length)
    this.#hashes.set(hashes)
    this.#refs = new Int32Array(length)
    this.#refs.set(refs)
  }

  /** Adds a key. `ref` is 0 if the key is not in the table. Call `reserve` first. */
  add(hash: number, ref: number): void {
    this.#hashes[this.#count] = hash
    this.#refs[this.#count] = ref
    this.#count += 1
  }

  hash(index: number): number {
    return this.#hashes[index] ?? 0
  }

  /**
   * Returns the key's record in `table`, or 0 if the key was not found or was looked up in a different table. A later put may have
   * superseded the record.
   */
  ref(index: number, table: EntryTable): number {
    return table === this.#table ? (this.#refs[index] ?? 0) : 0
  }
}
