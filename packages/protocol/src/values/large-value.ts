// The head of a value that exceeds one entry (docs/internals/collections.md, "Large values"). To everything that stores, moves or frees
// entries, it is the head of a list: `header | mark | pageLength u32 | textAt u8`. A client without large values sees a list too.
import {
  COLLECTION_HEADER_BYTES,
  decodeCollectionHeader,
  isCollectionHead,
  writeCollectionHeader,
} from './collection.ts'
import { limits } from '../limits.ts'

/** The largest stored value: `limits.largeValueBytes`, and 64 KiB for a MessagePack header and tags. */
export const STORED_VALUE_BYTES_MAX: number = limits.largeValueBytes + 65_536

/** The first byte of the first row of a page that has overflow rows. A whole page begins with its height in the tree. */
export const CONTINUED_ROW = 0xff
/** The first byte of an overflow row, and of a page of a large value. Without it, such a row could look like a head or a placeholder. */
export const OVERFLOW_ROW = 0xfe

/** A codec with this property gets the head of a large value from `get` and `getEntry`. The Redis port reads the pages with its programs. */
export const KEEPS_LARGE_HEAD: unique symbol = Symbol.for('quorate.keepsLargeHead')

export interface LargeValueHead {
  /** The id in the keys of the pages and of the owner record. */
  readonly id: Uint8Array
  /** The length of the whole value. */
  readonly length: number
  /** The size of all pages as the shard counts it. */
  readonly pageBytes: number
  /** Page `n` holds the value's bytes from `n * pageLength` on. */
  readonly pageLength: number
  /** If Redis clients see the value's bytes as they are, the length of the MessagePack header before them. Otherwise 0. */
  readonly textAt: number
}

const MARK = new TextEncoder().encode('value')
const PAGE_LENGTH_AT = COLLECTION_HEADER_BYTES + MARK.length
const TEXT_AT_AT = PAGE_LENGTH_AT + 4
/** Shorter than the head of any collection. */
const HEAD_BYTES = TEXT_AT_AT + 1

/** Returns true if the value in `bytes[at..at + length)` is the head of a large value. `isCollectionHead` is then true as well. */
export const isLargeValueHead = (bytes: Uint8Array, at = 0, length: number = bytes.length - at): boolean =>
  length === HEAD_BYTES &&
  isCollectionHead(bytes, at, length) &&
  MARK.every((byte, index) => bytes[at + COLLECTION_HEADER_BYTES + index] === byte)

/** Returns null unless the bytes are a valid head of a large value. The id is a view. */
export function decodeLargeValueHead(bytes: Uint8Array): LargeValueHead | null {
  const header = isLargeValueHead(bytes) ? decodeCollectionHeader(bytes) : null
  if (header === null) return null
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const { id, length, pageBytes } = header
  const [pageLength, textAt] = [view.getUint32(PAGE_LENGTH_AT, true), view.getUint8(TEXT_AT_AT)]
  return { id, length, pageBytes, pageLength, textAt }
}

export function encodeLargeValueHead({
  id,
  length,
  pageBytes,
  pageLength,
  textAt,
}: LargeValueHead): Uint8Array {
  const bytes = Buffer.allocUnsafe(HEAD_BYTES)
  writeCollectionHeader(bytes, { type: 'list', id, length, pageBytes })
  bytes.set(MARK, COLLECTION_HEADER_BYTES)
  bytes.writeUInt32LE(pageLength, PAGE_LENGTH_AT)
  bytes.writeUInt8(textAt, TEXT_AT_AT)
  return bytes
}
