// The keys of a log entry's commands and their lookup results, in command order. The arrays are reused for the next log entry.
import type { SlotTable } from '../slots/slot-table.ts'
import type { EntryTable } from './entry-table.ts'

const empty = new Int32Array(0)

export class LookedUpKeys {
  #offsets: Int32Array = empty
  #lengths: Int32Array = empty
  #hashes: Int32Array = empty
  #slots: Int32Array = empty
  #refs: Int32Array = empty
  #count = 0
  /** The table that `#refs` point into, or null before `lookUp`. */
  #table: EntryTable | null = null

  get count(): number {
    return this.#count
  }

  /** Forgets the keys and drops the reference to the table, so that the table can be freed. */
  clear(): void {
    this.#count = 0
    this.#table = null
  }

  reserve(more: number): void {
    const count = this.#count + more
    if (count <= this.#hashes.length) return
    const length = Math.max(count, 2 * this.#hashes.length)
    this.#offsets = grown(this.#offsets, length)
    this.#lengths = grown(this.#lengths, length)
    this.#hashes = grown(this.#hashes, length)
    this.#slots = grown(this.#slots, length)
    this.#refs = new Int32Array(length)
  }

  /** Adds the key in payload[at..at + length). Call `reserve` first. */
  add(at: number, length: number, hash: number, slot: number): void {
    const index = this.#count
    this.#offsets[index] = at
    this.#lengths[index] = length
    this.#hashes[index] = hash
    this.#slots[index] = slot
    this.#count += 1
  }

  /**
   * Looks up all keys in `table`, after loading the memory that their commands will use into the CPU's cache.
   *
   * A write misses that cache several times, and would wait for each miss in turn. In a short loop over all keys, the CPU overlaps the
   * misses. This is group prefetching (Chen, Ailamaki, Gibbons, Mowry 2004). JavaScript has no prefetch instruction, so each `preload`
   * stores what it reads in a scratch array, which keeps the compiler from removing the load. Merging the loops of the `preload` methods
   * would undo the gain.
   */
  lookUp(payload: Uint8Array, table: EntryTable, slots: SlotTable): void {
    const count = this.#count
    const refs = this.#refs
    if (count > 1) {
      slots.preload(this.#slots, count, refs)
      table.preload(this.#hashes, count, refs)
    }
    for (let index = 0; index < count; index++)
      refs[index] = table.find(payload, this.at(index), this.length(index), this.hash(index))
    this.#table = table
  }

  at(index: number): number {
    return this.#offsets[index] ?? 0
  }

  length(index: number): number {
    return this.#lengths[index] ?? 0
  }

  hash(index: number): number {
    return this.#hashes[index] ?? 0
  }

  slot(index: number): number {
    return this.#slots[index] ?? 0
  }

  /**
   * Returns the key's record in `table`, or 0 if the key was not found or has not been looked up in that table. A later put may have
   * superseded the record.
   */
  ref(index: number, table: EntryTable): number {
    return table === this.#table ? (this.#refs[index] ?? 0) : 0
  }
}

function grown(array: Int32Array, length: number): Int32Array {
  const larger = new Int32Array(length)
  larger.set(array)
  return larger
}
