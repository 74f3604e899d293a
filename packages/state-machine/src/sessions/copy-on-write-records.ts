/**
 * A map of records that a checkpoint can freeze by copy-on-write. The first change to a record after a freeze clones the record, so the
 * frozen records stay intact and the freeze itself copies nothing. The class also maintains the sum of the records' hashes, rehashing only
 * the records that changed since the sum was last requested.
 */
import { assert } from '../assert.ts'
import { addHash, emptySum, type HashValue, type HashSum, subtractHash } from '../hash.ts'

export interface CopyOnWriteOptions<Key, Record> {
  readonly clone: (record: Record) => Record
  readonly hash: (record: Record) => HashValue
  readonly name: (key: Key) => string
}

export class CopyOnWriteRecords<Key, Record> {
  readonly records: Map<Key, Record> = new Map<Key, Record>()
  readonly #options: CopyOnWriteOptions<Key, Record>
  /** The records changed since the last freeze, with null for removed records. These are the same objects as in `records`. */
  #dirty: Map<Key, Record | null> = new Map<Key, Record | null>()
  #frozen: Map<Key, Record | null> | null = null
  readonly #sum: HashSum = emptySum()
  /** Each record's current contribution to `#sum`. */
  readonly #summed: Map<Key, HashValue> = new Map<Key, HashValue>()
  readonly #unsummed: Set<Key> = new Set<Key>()

  constructor(options: CopyOnWriteOptions<Key, Record>) {
    this.#options = options
  }

  /** Returns the record for modification. The caller may mutate it until the next freeze. */
  change(key: Key): Record | undefined {
    const record = this.records.get(key)
    if (record === undefined) return undefined
    this.#unsummed.add(key)
    if (this.#dirty.has(key)) return record
    // Clone the record only if the frozen map holds this same object. Otherwise the record has no other reader.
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

  /** Adds a record loaded from the store, without marking it as dirty. */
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

  hash(): HashValue {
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
