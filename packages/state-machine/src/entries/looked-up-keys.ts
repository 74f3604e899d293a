// The keys of a log entry's commands, in order, as they were looked up. The next log entry uses the memory again.
import type { EntryTable } from './entry-table.ts'

export class LookedUpKeys {
  #hashes: Int32Array = new Int32Array(0)
  #refs: Int32Array = new Int32Array(0)
  #count = 0
  #table: EntryTable | null = null

  get count(): number {
    return this.#count
  }

  /** Begins a log entry. References are to `table`, the overlay's active one. */
  begin(table: EntryTable): void {
    this.#count = 0
    this.#table = table
  }

  /** Ends the log entry, so that the table can be freed. */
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

  /** Adds a key; `ref` is 0 if the table does not know it. `reserve` must have made room. */
  add(hash: number, ref: number): void {
    this.#hashes[this.#count] = hash
    this.#refs[this.#count] = ref
    this.#count += 1
  }

  hash(index: number): number {
    return this.#hashes[index] ?? 0
  }

  /**
   * Returns the key's record in `table`; 0 if it had none, or was looked up in another table. A put may have superseded the record since.
   */
  ref(index: number, table: EntryTable): number {
    return table === this.#table ? (this.#refs[index] ?? 0) : 0
  }
}
