// The keys that a database's policy may evict, for a hand that would otherwise read many other keys to find them
// (docs/internals/eviction.md, "Databases with a policy"). Once it uses the list, the hand reads the whole database again only after an
// overflow, or under a new leader or plan.
import { KeySet } from '@quorate/protocol'
import { keyFromName, keyName } from '../entries/key-name.ts'

/** The size limit of one list (2 MiB), in which a key counts with `NAME_OVERHEAD_BYTES` more than its length. */
const LIST_BYTES_MAX = 2_097_152
const NAME_OVERHEAD_BYTES = 64
/** The hand turns to the list if a revolution has read more than this many rows for each evictable key. A lookup costs more than a row. */
const SPARSE_ROWS = 4

export class CandidateList {
  /**
   * Invariant: while `collecting`, the list has every evictable key that this revolution has passed or that was written meanwhile. While
   * `inUse` it has every evictable key, and while `dropped` none. The only exceptions are the keys given to `omit`.
   */
  #phase: 'collecting' | 'inUse' | 'dropped' = 'collecting'
  readonly #names = new KeySet<string>()
  #bytes = 0
  /** The names as of the start of the revolution. A key that was added later waits for the next one. */
  #sorted: readonly string[] = []
  #rowsInRevolution = 0
  /** True if the list lacks kept keys, so that it serves only while they are spared. */
  omitsKeys = false

  /** True if the hand passes only over the keys of this list. */
  get isInUse(): boolean {
    return this.#phase === 'inUse'
  }

  countRow(): void {
    this.#rowsInRevolution += 1
  }

  /** Drops the list if the key does not fit. */
  add(key: Uint8Array): void {
    if (this.#phase === 'dropped') return
    const { size } = this.#names
    if (this.#names.add(keyName(key)).size > size) this.#bytes += key.length + NAME_OVERHEAD_BYTES
    if (this.#bytes > LIST_BYTES_MAX) this.drop()
  }

  delete(key: Uint8Array): void {
    if (this.#names.delete(keyName(key))) this.#bytes -= key.length + NAME_OVERHEAD_BYTES
  }

  /** Leaves out a kept key. Otherwise the hand would read all sessions of a database to find its few pages. */
  omit(key: Uint8Array): void {
    if (this.#phase === 'dropped') return
    this.delete(key)
    this.omitsKeys = true
  }

  /** Frees the keys, and ignores new ones until the revolution ends. */
  drop(): void {
    this.#phase = 'dropped'
    this.omitsKeys = false
    this.#names.clear()
    this.#bytes = 0
    this.#sorted = []
  }

  endRevolution(): void {
    if (this.#phase === 'collecting' && this.#rowsInRevolution > SPARSE_ROWS * this.#names.size)
      this.#phase = 'inUse'
    this.#rowsInRevolution = 0
    // Names have one character for each byte, so they sort as the store's keys do.
    if (this.isInUse) this.#sorted = [...this.#names].toSorted()
    else {
      this.drop()
      this.#phase = 'collecting'
    }
  }

  /** Returns up to `limit` of the sorted keys after `after`. */
  keysAfter(after: Uint8Array, limit: number): Uint8Array[] {
    const last = keyName(after)
    const first = this.#sorted.findIndex((name) => name > last)
    return first === -1 ? [] : this.#sorted.slice(first, first + limit).map((name) => keyFromName(name))
  }
}
