// The entry at a collection's own key: `header | seed u32 | nextPage u48 | rootLength u32 | root | trailer`.
//
// Within a program, a head is an immutable object in its entry (`HeadValue`). No object outlives its draft. A large program decodes a
// stored head at each use, to save memory.
//
// Pages stay bytes, so each XADD or push to a collection with pages copies a leaf and the pages above it. Mutable page objects would save
// the leader little CPU time, need a second tree with its own undo, merges and memory limits, and slow down HSET on small hashes. Keeping
// decoded heads across drafts gains nothing for a queue, and slows down HSET too.
import {
  bufferOf,
  COLLECTION_HEADER_BYTES,
  COLLECTION_ID_BYTES,
  type CollectionType,
  decodeCollectionHeader,
  isCollectionHead,
  isLargeValueHead,
  pageBytesAt,
  ROOT_AT,
  ROOT_LENGTH_AT,
  type Value,
  writeCollectionHeader,
} from '@quorate/protocol'
import { EditedValue } from './edited-value.ts'
import { EMPTY_LEAF, NO_BYTES, UNREADABLE_PAGE } from './page.ts'

/** What a head records about its pages. */
export interface PageSummary {
  /** Meaningless while `bytes` is 0. */
  readonly id: Uint8Array
  readonly bytes: number
  readonly nextNumber: number
}

export const NO_PAGES: PageSummary = { id: new Uint8Array(COLLECTION_ID_BYTES), bytes: 0, nextNumber: 0 }

export interface Head {
  readonly type: CollectionType
  readonly length: number
  readonly pages: PageSummary
  /**
   * Seeds the hash of names; 0 while names are not hashed. It is independent of the id, which a restore changes. A stream has
   * `GROUPS_MARK` here while it has consumer groups.
   */
  readonly seed: number
  readonly root: Buffer
  /** The root of a sorted set's index, the counters of a stream and the root of its groups, or the deadlines of a hash's fields. */
  readonly trailer: Buffer
}

const SEED_AT = COLLECTION_HEADER_BYTES
const NEXT_PAGE_AT = SEED_AT + 4

export const emptyHead = (type: CollectionType): Head => ({
  type,
  length: 0,
  pages: NO_PAGES,
  seed: 0,
  root: EMPTY_LEAF,
  trailer: NO_BYTES,
})

/**
 * The value of a head within a draft. It is decoded or encoded at most once, and only on demand, so a program that rewrites a head many times
 * encodes only the last one. It never changes, so whatever replaces or restores its entry also replaces or restores the object.
 */
export class HeadValue {
  readonly type = 'bytes'
  /** The length of `bytes`. */
  readonly length: number
  /** Invariant: at least one of these two is set. */
  #head: Head | null
  #bytes: Buffer | null

  private constructor(head: Head | null, bytes: Buffer | null, length: number) {
    this.length = length
    this.#head = head
    this.#bytes = bytes
  }

  static of(head: Head): HeadValue {
    return new HeadValue(head, null, headBytes(head))
  }

  /** Returns any value but the head of a collection as it is. */
  static wrap(value: Value): Value {
    if (value instanceof HeadValue || value instanceof EditedValue) return value
    if (value.type === 'integer' || !isCollectionHead(value.bytes) || isLargeValueHead(value.bytes))
      return value
    return new HeadValue(null, bufferOf(value.bytes), value.bytes.length)
  }

  /** Returns null unless the value is the head of a collection. */
  static headOf(value: Value): Head | null {
    const wrapped = HeadValue.wrap(value)
    return wrapped instanceof HeadValue ? wrapped.#decoded : null
  }

  get bytes(): Buffer {
    return (this.#bytes ??= encodeHead(this.#decoded))
  }

  /** Neither encodes nor decodes the head. */
  get pageBytes(): number {
    return this.#head?.pages.bytes ?? pageBytesAt(this.bytes)
  }

  get #decoded(): Head {
    return (this.#head ??= decodeHead(this.bytes))
  }
}

export function decodeHead(bytes: Buffer): Head {
  const header = decodeCollectionHeader(bytes)
  if (header === null || bytes.length < ROOT_AT) throw UNREADABLE_PAGE
  const rootEnd = ROOT_AT + bytes.readUInt32LE(ROOT_LENGTH_AT)
  if (rootEnd === ROOT_AT || rootEnd > bytes.length) throw UNREADABLE_PAGE
  return {
    type: header.type,
    length: header.length,
    pages: { id: header.id, bytes: header.pageBytes, nextNumber: bytes.readUIntLE(NEXT_PAGE_AT, 6) },
    seed: bytes.readUInt32LE(SEED_AT),
    root: bytes.subarray(ROOT_AT, rootEnd),
    trailer: rootEnd === bytes.length ? NO_BYTES : bytes.subarray(rootEnd),
  }
}

function encodeHead(head: Head): Buffer {
  const { type, length, pages, seed, root, trailer } = head
  const bytes = Buffer.allocUnsafe(headBytes(head))
  writeCollectionHeader(bytes, { type, id: pages.id, length, pageBytes: pages.bytes })
  bytes.writeUInt32LE(seed, SEED_AT)
  bytes.writeUIntLE(pages.nextNumber, NEXT_PAGE_AT, 6)
  bytes.writeUInt32LE(root.length, ROOT_LENGTH_AT)
  bytes.set(root, ROOT_AT)
  bytes.set(trailer, ROOT_AT + root.length)
  return bytes
}

/** The parts of a trailer. */
export interface Trailer {
  readonly counters: Buffer
  readonly index: { readonly root: Buffer; readonly length: number }
}

const NO_INDEX = { root: EMPTY_LEAF, length: 0 }
const INDEX_LENGTH_BYTES = 6

export function trailerOf({ type, seed, length, trailer }: Head): Trailer {
  const hasIndex = type === 'hash' ? trailer.length > 0 : seed !== 0 && (type === 'zset' || type === 'stream')
  if (!hasIndex) return { counters: trailer, index: NO_INDEX }
  if (type === 'zset') return { counters: NO_BYTES, index: { root: trailer, length } }
  const lengthAt = 1 + (trailer[0] ?? 0)
  const rootAt = lengthAt + INDEX_LENGTH_BYTES
  if (trailer.length <= rootAt) throw UNREADABLE_PAGE
  return {
    counters: trailer.subarray(1, lengthAt),
    index: { root: trailer.subarray(rootAt), length: trailer.readUIntLE(lengthAt, INDEX_LENGTH_BYTES) },
  }
}

/** Encodes the trailer of a stream with consumer groups, or of a hash with deadlines: `countersLength u8 | counters | indexLength u48 | root`. */
export function encodeTrailer({ counters, index }: Trailer): Buffer {
  const length = Buffer.allocUnsafe(INDEX_LENGTH_BYTES)
  length.writeUIntLE(index.length, 0, INDEX_LENGTH_BYTES)
  return Buffer.concat([Buffer.of(counters.length), counters, length, index.root])
}

const headBytes = ({ root, trailer }: Head): number => ROOT_AT + root.length + trailer.length

/** Returns the size of the head and all pages. */
export const totalBytes = (head: Head): number => headBytes(head) + head.pages.bytes
