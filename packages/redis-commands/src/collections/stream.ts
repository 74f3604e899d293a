// A stream is a tree ordered by id. Its head also holds counters that outlive its entries.
import { Collection, type SaveOptions } from './collection.ts'
import type { CollectionHost } from './host.ts'
import { readAll } from './tree/page-store.ts'
import { appendItems, type Item, ItemCursor, NO_BYTES, UNREADABLE_PAGE } from '../formats/page.ts'
import type { Tree } from './tree/tree.ts'

/** The time in the upper 64 bits, and the sequence number in the lower 64. */
export type StreamId = bigint
export type StreamEntry = [id: string, fields: Buffer[]]

export const SEQUENCE_MAX: bigint = 2n ** 64n - 1n
export const ID_MAX: StreamId = 2n ** 128n - 1n

const ID_BYTES = 16
/** `lastId | maxDeletedId | entriesAdded u64`. */
const COUNTERS_BYTES = 2 * ID_BYTES + 8

const scratch = Buffer.alloc(COUNTERS_BYTES)
const idScratch = scratch.subarray(0, ID_BYTES)
const scratchView = new DataView(scratch.buffer, scratch.byteOffset)

/** `Buffer.from` is slower, because it first asks Node for the type of its argument. */
function copyOf(bytes: Buffer): Buffer {
  const copy = Buffer.allocUnsafe(bytes.length)
  copy.set(bytes)
  return copy
}

export const formatId = (id: StreamId): string => `${id >> 64n}-${id & SEQUENCE_MAX}`

// A DataView converts bigints several times faster than the methods of Buffer.
const readId = (at: number): StreamId =>
  (scratchView.getBigUint64(at) << 64n) | scratchView.getBigUint64(at + 8)

function writeId(at: number, id: StreamId): void {
  scratchView.setBigUint64(at, id >> 64n)
  scratchView.setBigUint64(at + 8, id)
}

export function idBytesOf(id: StreamId): Buffer {
  writeId(0, id)
  return copyOf(idScratch)
}

export function idIn(bytes: Buffer): StreamId {
  if (bytes.length !== ID_BYTES) throw UNREADABLE_PAGE
  scratch.set(bytes)
  return readId(0)
}

const idOf = ({ key }: Item): StreamId => idIn(key)

// With `~`, Redis trims whole nodes of this size. Doing the same means that most calls of XADD on a capped stream change only one leaf.
const NODE_ENTRIES = 100
const NODE_BYTES = 4096

const ENTRY_WORK = 1
const FIELD_WORK = 0.5
/** Decoding a short entry and encoding its reply. The charges leave out the reply, and they decide where a partial read ends. */
const LISTED_ENTRY_WORK = 3

export class Stream {
  readonly collection: Collection
  readonly tree: Tree
  /** Invariant: no entry has a greater id. */
  lastId: StreamId = 0n
  maxDeletedId: StreamId = 0n
  entriesAdded = 0n
  #firstId: StreamId | undefined

  constructor(collection: Collection) {
    this.collection = collection
    this.tree = collection.tree
    if (!collection.exists) return
    if (collection.counters.length !== COUNTERS_BYTES) throw UNREADABLE_PAGE
    scratch.set(collection.counters)
    this.lastId = readId(0)
    this.maxDeletedId = readId(ID_BYTES)
    this.entriesAdded = scratchView.getBigUint64(2 * ID_BYTES)
  }

  /** Answers WRONGTYPE unless the key is missing or holds a stream. */
  static open(host: CollectionHost, key: Buffer = NO_BYTES): Stream {
    return new Stream(Collection.open(host, key, 'stream'))
  }

  /** 0 for an empty stream. It is looked up once, so a command that adds or removes entries must not use it. */
  get firstId(): StreamId {
    return (this.#firstId ??= this.tree.length === 0 ? 0n : this.tree.at(0, idOf))
  }

  /** The number of entries that Redis would keep in one node. */
  get nodeEntries(): number {
    return Math.min(NODE_ENTRIES, Math.ceil(NODE_BYTES / this.collection.memberBytes))
  }

  /** Returns the number of entries with a smaller id. */
  rankOf(id: StreamId): number {
    if (id === 0n) return 0
    return id > this.lastId ? this.tree.length : this.tree.seek(idBytesOf(id)).rank
  }

  idsAt(from: number, to: number): StreamId[] {
    return this.tree.slice(from, to, idOf)
  }

  has(id: StreamId): boolean {
    return this.tree.seek(idBytesOf(id)).value !== null
  }

  entryAt(id: StreamId): StreamEntry | null {
    const key = idBytesOf(id)
    const { value } = this.tree.seek(key)
    return value === null ? null : this.#entryOf({ key, value })
  }

  /** Throws if a reply with this many entries would exceed `mainThreadBudget`. */
  expectEntries(count: number): void {
    this.collection.expectTurnWork(count * LISTED_ENTRY_WORK)
  }

  slice(from: number, to: number): StreamEntry[] {
    this.expectEntries(to - from)
    return this.tree.slice(from, to, this.#entryOf)
  }

  /** Visits the entries with the ranks `[from, to)` until `visit` returns false. */
  forEachWhile(from: number, to: number, visit: (entry: StreamEntry) => boolean): void {
    this.tree.forEachWhile(from, to, (cursor) => visit(this.#entryOf(cursor)))
  }

  readonly #entryOf = (entry: Item): StreamEntry => {
    const fields: Buffer[] = []
    for (const field = new ItemCursor(entry.value, 0); field.next();) fields.push(field.key, field.value)
    this.collection.charge(ENTRY_WORK + (fields.length / 2) * FIELD_WORK)
    return [formatId(idOf(entry)), fields]
  }

  /** The id must be greater than `lastId`. */
  append(id: StreamId, fields: readonly Item[]): void {
    this.tree.insert(this.tree.length, [{ key: idBytesOf(id), value: appendItems(NO_BYTES, fields) }])
    this.lastId = id
    this.entriesAdded += 1n
  }

  /** Returns the number of entries that existed. */
  delete(ids: readonly StreamId[]): number {
    const ranks: number[] = []
    readAll(ids, (id) => {
      const { rank, value } = this.tree.seek(idBytesOf(id))
      if (value === null) return
      ranks.push(rank)
      if (id > this.maxDeletedId) this.maxDeletedId = id
    })
    return this.tree.removeEach(ranks)
  }

  save(options?: SaveOptions): void {
    writeId(0, this.lastId)
    writeId(ID_BYTES, this.maxDeletedId)
    scratchView.setBigUint64(2 * ID_BYTES, this.entriesAdded)
    this.collection.counters = copyOf(scratch)
    this.collection.save(options)
  }
}
