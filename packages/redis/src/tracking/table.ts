// Records which connections have read which keys, and which prefixes they follow in BCAST mode. Keys and prefixes are strings with one
// character per byte.
import { KeyMap } from '@quorate/protocol'

/** 64 MiB for all connections of a node. */
const BYTES_MAX = 67_108_864
/** The default of `tracking-table-max-keys`, as in Redis. */
const KEYS_MAX = 1_000_000
/** The memory of a key beside its bytes, and of each of its readers. */
const KEY_BYTES = 250
const READER_BYTES = 100
/** A full table frees this fraction of its limit at once, because V8 takes long to find the first key of a map after many deletions. */
const EVICTED_FRACTION = 1 / 256

interface Row<Reader> {
  /** All readers refer to this copy, so that a long key takes its memory only once. */
  readonly key: string
  readonly readers: Set<Reader>
}

export class TrackingTable<Reader> {
  /** 0 means that only the bytes are limited. */
  keysMax: number = KEYS_MAX
  readonly #bytesMax: number
  /** In the order of the first read. Invariant: no row lacks readers, and `#byReader` has the same pairs. */
  readonly #rows = new KeyMap<string, Row<Reader>>()
  readonly #byReader = new Map<Reader, Set<Row<Reader>>>()
  #items = 0
  #bytes = 0

  constructor(bytesMax: number = BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  get keys(): number {
    return this.#rows.size
  }

  /** The number of pairs of a key and a reader. */
  get items(): number {
    return this.#items
  }

  get bytes(): number {
    return this.#bytes
  }

  has(key: string, reader: Reader): boolean {
    return this.#rows.get(key)?.readers.has(reader) === true
  }

  hasReader(reader: Reader): boolean {
    return this.#byReader.has(reader)
  }

  /** In the order in which the reader read them. */
  keysOf(reader: Reader): string[] {
    return Array.from(this.#byReader.get(reader) ?? [], ({ key }) => key)
  }

  readersOf(key: string): Iterable<Reader> {
    return this.#rows.get(key)?.readers ?? []
  }

  /** The caller must call `evict` afterwards. */
  add(key: string, reader: Reader): void {
    const row = this.#rows.get(key) ?? { key, readers: new Set() }
    if (row.readers.has(reader)) return
    if (row.readers.size === 0) {
      this.#rows.set(key, row)
      this.#bytes += KEY_BYTES + key.length
    }
    row.readers.add(reader)
    this.#byReader.set(reader, (this.#byReader.get(reader) ?? new Set()).add(row))
    this.#items += 1
    this.#bytes += READER_BYTES
  }

  delete(key: string, reader: Reader): void {
    const row = this.#rows.get(key)
    if (row !== undefined) this.#remove(row, reader)
  }

  deleteReader(reader: Reader): void {
    for (const row of this.#byReader.get(reader) ?? []) this.#remove(row, reader)
  }

  /** Removes the oldest keys if the table exceeds a limit, and reports each of their readers. */
  evict(evicted: (key: string, reader: Reader) => void): void {
    if (!this.#exceeds(0)) return
    for (const row of this.#rows.values()) {
      for (const reader of row.readers) {
        this.#remove(row, reader)
        evicted(row.key, reader)
      }
      if (!this.#exceeds(EVICTED_FRACTION)) return
    }
  }

  #exceeds(freeFraction: number): boolean {
    const share = 1 - freeFraction
    return (
      this.#bytes > this.#bytesMax * share ||
      (this.keysMax > 0 && this.keys > Math.ceil(this.keysMax * share))
    )
  }

  #remove(row: Row<Reader>, reader: Reader): void {
    if (!row.readers.delete(reader)) return
    const rows = this.#byReader.get(reader)
    rows?.delete(row)
    if (rows?.size === 0) this.#byReader.delete(reader)
    this.#items -= 1
    this.#bytes -= READER_BYTES
    if (row.readers.size > 0) return
    this.#rows.delete(row.key)
    this.#bytes -= KEY_BYTES + row.key.length
  }
}

export class PrefixTable<Reader> {
  /** Indexed by length, so that a key takes one lookup for each length in use. Invariant: no nested map or set is empty. */
  readonly #byLength = new Map<number, KeyMap<string, Set<Reader>>>()

  get size(): number {
    let size = 0
    for (const prefixes of this.#byLength.values()) size += prefixes.size
    return size
  }

  add(prefix: string, reader: Reader): void {
    const prefixes = this.#byLength.get(prefix.length) ?? new KeyMap<string, Set<Reader>>()
    this.#byLength.set(prefix.length, prefixes.set(prefix, (prefixes.get(prefix) ?? new Set()).add(reader)))
  }

  delete(prefix: string, reader: Reader): void {
    const prefixes = this.#byLength.get(prefix.length)
    const readers = prefixes?.get(prefix)
    readers?.delete(reader)
    if (readers?.size === 0) prefixes?.delete(prefix)
    if (prefixes?.size === 0) this.#byLength.delete(prefix.length)
  }

  /** Yields the readers of all prefixes of the name. */
  *readersOf(name: string): Generator<Reader> {
    for (const [length, prefixes] of this.#byLength)
      if (length <= name.length) yield* prefixes.get(name.slice(0, length)) ?? []
  }
}
