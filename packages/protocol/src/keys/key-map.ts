// A `Map` and a `Set` for keys, members, channels and other strings whose length a user chooses.
//
// V8 hashes a string of 16,384 characters or more only by its length, so an ordinary `Map` compares it with all others of that length.
// These classes look such a string up by its digest. A shorter one costs a comparison of its length.
// Code that has bytes, and never reads a key back from its map, uses `mapKeyOf` and an ordinary `Map` instead.
import { createHash } from 'node:crypto'
import { UNHASHED_LENGTH } from './map-key.ts'

/** Stands for a long string. It is an object, so that no string of a user can be mistaken for it. */
class LongKey {
  readonly text: string
  readonly digest: string

  constructor(text: string) {
    this.text = text
    // UTF-8 would give all lone surrogates the same bytes.
    this.digest = createHash('sha256').update(text, 'utf16le').digest('base64')
  }
}

/** Callers use one key several times in a row, and comparing it is much faster than a new digest. */
let last: LongKey | null = null

/** The long keys of one map or set. */
class LongKeys {
  readonly #byDigest = new Map<string, LongKey>()

  /** If the text is unknown, the result is not in this map or set. */
  find(text: string): LongKey {
    if (last?.text !== text) last = new LongKey(text)
    return this.#byDigest.get(last.digest) ?? last
  }

  add(text: string): LongKey {
    const key = this.find(text)
    this.#byDigest.set(key.digest, key)
    return key
  }

  remove(text: string): LongKey {
    const key = this.find(text)
    this.#byDigest.delete(key.digest)
    return key
  }
}

/** Behaves like a `Map`, including its order. Copy it into another `KeyMap`, and send it to no thread or application. */
export class KeyMap<Key, Value> extends Map<Key, Value> {
  /** Null until the first long key. Until then, an ordinary lookup of a long key rightly finds nothing. */
  #long: LongKeys | null = null

  constructor(entries?: Iterable<readonly [Key, Value]>) {
    super()
    for (const entry of entries ?? []) {
      // The first two characters of a string would otherwise pass for a key and its value.
      if (typeof entry !== 'object') throw new TypeError('each entry must be a pair of a key and a value')
      this.set(entry[0], entry[1])
    }
  }

  override get(key: Key): Value | undefined {
    return super.get(this.#long !== null && isLong(key) ? (this.#long.find(key) as Key) : key)
  }

  override has(key: Key): boolean {
    return super.has(this.#long !== null && isLong(key) ? (this.#long.find(key) as Key) : key)
  }

  override set(key: Key, value: Value): this {
    if (typeof key !== 'string' || key.length < UNHASHED_LENGTH) return super.set(key, value)
    return super.set((this.#long ??= new LongKeys()).add(key) as Key, value)
  }

  override getOrInsert(key: Key, value: Value): Value {
    return this.getOrInsertComputed(key, () => value)
  }

  override getOrInsertComputed(key: Key, compute: (key: Key) => Value): Value {
    if (!isLong(key)) return super.getOrInsertComputed(key, compute)
    if (!this.has(key)) this.set(key, compute(key))
    return this.get(key) as Value
  }

  override delete(key: Key): boolean {
    return super.delete(this.#long !== null && isLong(key) ? (this.#long.remove(key) as Key) : key)
  }

  override clear(): void {
    this.#long = null
    super.clear()
  }

  override *keys(): MapIterator<Key> {
    for (const key of super.keys()) yield key instanceof LongKey ? (key.text as Key) : key
  }

  override *entries(): MapIterator<[Key, Value]> {
    for (const entry of super.entries())
      yield entry[0] instanceof LongKey ? [entry[0].text as Key, entry[1]] : entry
  }

  override [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries()
  }

  override forEach(visit: (value: Value, key: Key, map: Map<Key, Value>) => void): void {
    for (const [key, value] of this.entries()) visit(value, key, this)
  }
}

/** Behaves like a `Set`, including its order. Copy it into another `KeySet`, and send it to no thread or application. */
export class KeySet<Key> extends Set<Key> {
  /** Null until the first long key. Until then, an ordinary lookup of a long key rightly finds nothing. */
  #long: LongKeys | null = null

  constructor(keys?: Iterable<Key>) {
    super()
    for (const key of keys ?? []) this.add(key)
  }

  override has(key: Key): boolean {
    return super.has(this.#long !== null && isLong(key) ? (this.#long.find(key) as Key) : key)
  }

  override add(key: Key): this {
    if (typeof key !== 'string' || key.length < UNHASHED_LENGTH) return super.add(key)
    return super.add((this.#long ??= new LongKeys()).add(key) as Key)
  }

  override delete(key: Key): boolean {
    return super.delete(this.#long !== null && isLong(key) ? (this.#long.remove(key) as Key) : key)
  }

  override clear(): void {
    this.#long = null
    super.clear()
  }

  override *values(): SetIterator<Key> {
    for (const key of super.values()) yield key instanceof LongKey ? (key.text as Key) : key
  }

  override keys(): SetIterator<Key> {
    return this.values()
  }

  override *entries(): SetIterator<[Key, Key]> {
    for (const key of this.values()) yield [key, key]
  }

  override [Symbol.iterator](): SetIterator<Key> {
    return this.values()
  }

  override forEach(visit: (value: Key, key: Key, set: Set<Key>) => void): void {
    for (const key of this.values()) visit(key, key, this)
  }
}

/** For paths on which every call counts: they keep an ordinary `Map`, and replace it before they add the first long key. */
export const asKeyMap = <Key, Value>(map: Map<Key, Value>): Map<Key, Value> =>
  map instanceof KeyMap ? map : new KeyMap(map)

const isLong = (key: unknown): key is string => typeof key === 'string' && key.length >= UNHASHED_LENGTH
