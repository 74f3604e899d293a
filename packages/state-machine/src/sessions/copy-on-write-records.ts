/**
 * Records that a checkpoint freezes by copy-on-write: the first change to a record after a freeze makes a copy. So the frozen part stays
 * as it was, and the freeze itself copies nothing. The class also keeps the sum of the records' hashes, and computes only those that
 * changed since the last request.
 */
import { assert } from '../assert.ts'
import { addHash, emptySum, type Hash, type HashSum, subtractHash } from '../hash.ts'

export interface CopyOnWriteOptions<Key, Record> {
  readonly clone: (record: Record) => Record
  readonly hash: (record: Record) => Hash
  readonly name: (key: Key) => string
}

export class CopyOnWriteRecords<Key, Record> {
  readonly records: Map<Key, Record> = new Map<Key, Record>()
  readonly #options: CopyOnWriteOptions<Key, Record>
  /** Records changed since the last freeze; null = removed. A record in here is the same object as in `records`. */
  #dirty: Map<Key, Record | null> = new Map<Key, Record | null>()
  #frozen: Map<Key, Record | null> | null = null
  readonly #sum: HashSum = emptySum()
  /** The part of `#sum` that belongs to each record. */
  readonly #summed: Map<Key, Hash> = new Map<Key, Hash>()
  readonly #unsummed: Set<Key> = new Set<Key>()

  constructor(options: CopyOnWriteOptions<Key, Record>) {
    this.#options = options
  }

  /** Returns the record, which may be changed until the next freeze. */
  change(key: Key): Record | undefined {
    const record = this.records.get(key)
    if (record === undefined) return undefined
    this.#unsummed.add(key)
    if (this.#dirty.has(key)) return record
    // Without a frozen part, or if that part does not hold this object, the record has no other reader.
    const shared = this.#frozen !== null && this.#frozen.get(key) === record
    const own = shared ? this.#options.clone(record) : record
    if (shared) this.records.set(key, own)
    this.#dirty.set(key, own)
    return own
  }

  add(key: Key, record: Record): void {
    assert(!this.records.has(key), `${this.#options.name(key)} already exists`)
    this.records.set(key, record)
    this.#dirty.set(key, record)
    this.#unsummed.add(key)
  }

  /** Adds a record that the store already holds, so it counts as unchanged. */
  restore(key: Key, record: Record): void {
    assert(!this.records.has(key), `${this.#options.name(key)} already exists`)
    this.records.set(key, record)
    this.#unsummed.add(key)
  }

  remove(key: Key): void {
    assert(this.records.delete(key), `${this.#options.name(key)} does not exist`)
    this.#dirty.set(key, null)
    this.#unsummed.add(key)
  }

  freeze(): void {
    assert(this.#frozen === null, 'frozen twice')
    this.#frozen = this.#dirty
    this.#dirty = new Map()
  }

  frozenRecords(): ReadonlyMap<Key, Record | null> {
    assert(this.#frozen !== null, 'nothing is frozen')
    return this.#frozen
  }

  release(): void {
    assert(this.#frozen !== null, 'nothing to release')
    this.#frozen = null
  }

  hash(): Hash {
    for (const key of this.#unsummed) {
      const before = this.#summed.get(key)
      if (before !== undefined) subtractHash(this.#sum, before)
      const record = this.records.get(key)
      if (record === undefined) {
        this.#summed.delete(key)
      } else {
        const hash = this.#options.hash(record)
        addHash(this.#sum, hash)
        this.#summed.set(key, hash)
      }
    }
    this.#unsummed.clear()
    return { low: this.#sum.low, high: this.#sum.high }
  }
}
