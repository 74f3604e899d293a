// The parts of a collection's stored form that nodes, clients and backups share (docs/internals/collections.md). The trees inside heads and
// pages are known only to the package `redis-commands`.
import { limits } from '../limits.ts'
import { bufferOf } from '../bytes/buffer-view.ts'
import { isNatural } from '../bytes/numbers.ts'
import { slotOf } from '../keys/slot.ts'

/** Only append to this list, because the indexes are persisted. */
export const collectionTypes = ['hash', 'set', 'zset', 'list', 'stream'] as const
export type CollectionType = (typeof collectionTypes)[number]

/** The start of a head, which is the entry at the collection's own key. */
export interface CollectionHeader {
  readonly type: CollectionType
  /** 8 random bytes, which the keys of the pages and of the owner record contain. */
  readonly id: Uint8Array
  /** The number of members. */
  readonly length: number
  /** The size of all pages as the shard counts it. Invariant: the collection has an owner record if this is above 0. */
  readonly pageBytes: number
}

/** Names the key of a paged collection, so that its pages can be collected once that key holds no head with their id. */
export interface OwnerRecord {
  readonly key: Uint8Array
  /** Set before the first page is deleted. No head may use the id afterwards. */
  readonly isDead: boolean
  /** Until this time of the log clock, the pages are kept even without a head. It is above 0 only for a restore or a stored reply. */
  readonly keepUntil: number
}

const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/** No real value starts with these bytes, because 0xc1 is unused in MessagePack and invalid in UTF-8. The last byte is the format. */
const HEAD_MARK = Uint8Array.of(0xc1, ...text('quorate coll'), 1)
export const COLLECTION_ID_BYTES = 8
/** `mark | type u8 | id | length f64 | pageBytes f64`. */
export const COLLECTION_HEADER_BYTES: number = HEAD_MARK.length + 1 + COLLECTION_ID_BYTES + 16

const PAGE_MARK = text('\0page{')
const OWNER_MARK = text('\0owner{')
/** The two bytes of the hash tag, and its closing brace. */
const TAG_BYTES = 3
const PAGE_NUMBER_BYTES = 6
const PAGE_KEY_BYTES = PAGE_MARK.length + TAG_BYTES + COLLECTION_ID_BYTES + PAGE_NUMBER_BYTES
const OWNER_KEY_BYTES = OWNER_MARK.length + TAG_BYTES + COLLECTION_ID_BYTES
/** The common prefix of all owner records. */
export const OWNER_PREFIX: Uint8Array = OWNER_MARK

const CLOSING_BRACE = 0x7d

function hasMark(bytes: Uint8Array, at: number, mark: Uint8Array): boolean {
  for (let index = 0; index < mark.length; index += 1) if (bytes[at + index] !== mark[index]) return false
  return true
}

/** Returns true if the value in `bytes[at..at + length)` is a head. */
export const isCollectionHead = (bytes: Uint8Array, at = 0, length: number = bytes.length - at): boolean =>
  length >= COLLECTION_HEADER_BYTES && hasMark(bytes, at, HEAD_MARK)

/** Returns the `pageBytes` of the value in `bytes[at..at + length)`, or 0 unless it is a valid head. */
export function pageBytesAt(bytes: Uint8Array, at = 0, length: number = bytes.length - at): number {
  if (!isCollectionHead(bytes, at, length)) return 0
  for (let byte = 0; byte < 8; byte += 1)
    float.setUint8(byte, bytes[at + COLLECTION_HEADER_BYTES - 8 + byte] ?? 0)
  const pageBytes = float.getFloat64(0, true)
  return isNatural(pageBytes) ? pageBytes : 0
}

/** Apply reads every head that it writes, and a view of the head's own bytes would be an allocation each time. */
const float = new DataView(new ArrayBuffer(8))

/** The header is followed by `seed u32 | nextPage u48 | rootLength u32 | root | trailer`. */
export const ROOT_LENGTH_AT: number = COLLECTION_HEADER_BYTES + 10
export const ROOT_AT: number = ROOT_LENGTH_AT + 4

/** Returns the offset in `bytes` of the trailer of the hash whose head is `bytes[at..at + length)`. Returns 0 if there is no such trailer. */
export function hashTrailerAt(bytes: Uint8Array, at: number, length: number): number {
  if (length <= ROOT_AT || !isCollectionHead(bytes, at, length)) return 0
  if (collectionTypes[bytes[at + HEAD_MARK.length] ?? 0] !== 'hash') return 0
  let rootLength = 0
  for (let byte = 3; byte >= 0; byte -= 1)
    rootLength = 256 * rootLength + (bytes[at + ROOT_LENGTH_AT + byte] ?? 0)
  return ROOT_AT + rootLength < length ? at + ROOT_AT + rootLength : 0
}

/** The u32 after the header of a stream that has consumer groups. Other streams have 0 there. */
export const GROUPS_MARK = 1

/** Returns null unless the value is a valid head. The id is a view. */
export function decodeCollectionHeader(bytes: Uint8Array): CollectionHeader | null {
  if (!isCollectionHead(bytes)) return null
  const view = bufferOf(bytes)
  const idAt = HEAD_MARK.length + 1
  const type = collectionTypes[view.readUInt8(HEAD_MARK.length)]
  const length = view.readDoubleLE(idAt + COLLECTION_ID_BYTES)
  const pageBytes = view.readDoubleLE(idAt + COLLECTION_ID_BYTES + 8)
  if (type === undefined || !isNatural(length) || !isNatural(pageBytes)) return null
  return { type, id: bytes.subarray(idAt, idAt + COLLECTION_ID_BYTES), length, pageBytes }
}

/** Overwrites the first `COLLECTION_HEADER_BYTES` of `head`. */
export function writeCollectionHeader(
  head: Uint8Array,
  { type, id, length, pageBytes }: CollectionHeader,
): void {
  const view = bufferOf(head)
  const idAt = HEAD_MARK.length + 1
  view.set(HEAD_MARK)
  view.writeUInt8(collectionTypes.indexOf(type), HEAD_MARK.length)
  view.set(id, idAt)
  view.writeDoubleLE(length, idAt + COLLECTION_ID_BYTES)
  view.writeDoubleLE(pageBytes, idAt + COLLECTION_ID_BYTES + 8)
}

/** For each slot, the smallest two bytes that hash to it and contain no closing brace. Computed at the first use. */
let tags: Uint16Array | null = null

function tagOf(slot: number): number {
  if (tags === null) {
    tags = new Uint16Array(limits.slots)
    const bytes = new Uint8Array(2)
    for (let tag = 0xff_ff; tag >= 0; tag -= 1) {
      bytes[0] = tag >> 8
      bytes[1] = tag & 0xff
      if (!bytes.includes(CLOSING_BRACE)) tags[slotOf(bytes)] = tag
    }
  }
  return tags[slot] ?? 0
}

function internalKey(mark: Uint8Array, length: number, slot: number, id: Uint8Array): Buffer {
  const key = Buffer.allocUnsafe(length)
  key.set(mark)
  key.writeUInt16BE(tagOf(slot), mark.length)
  key[mark.length + 2] = CLOSING_BRACE
  key.set(id, mark.length + TAG_BYTES)
  return key
}

export const ownerKey = (slot: number, id: Uint8Array): Uint8Array =>
  internalKey(OWNER_MARK, OWNER_KEY_BYTES, slot, id)

/** Returns the prefix of the keys of all pages of a collection. */
export const pagePrefix = (slot: number, id: Uint8Array): Uint8Array =>
  internalKey(PAGE_MARK, PAGE_KEY_BYTES - PAGE_NUMBER_BYTES, slot, id)

/** `number` is below 2^48. */
export function pageKey(slot: number, id: Uint8Array, number: number): Uint8Array {
  const key = internalKey(PAGE_MARK, PAGE_KEY_BYTES, slot, id)
  key.writeUIntBE(number, PAGE_KEY_BYTES - PAGE_NUMBER_BYTES, PAGE_NUMBER_BYTES)
  return key
}

export const isOwnerKey = (bytes: Uint8Array, at = 0, length: number = bytes.length): boolean =>
  length === OWNER_KEY_BYTES && hasMark(bytes, at, OWNER_MARK)

/** Returns true for the key of a page or of an owner record. Clients never see such keys. */
export const isCollectionKey = (bytes: Uint8Array, at = 0, length: number = bytes.length): boolean =>
  (length === PAGE_KEY_BYTES && hasMark(bytes, at, PAGE_MARK)) || isOwnerKey(bytes, at, length)

/** For the key of a page, returns the largest possible page key in its slot, so that a search can skip all pages. */
export function lastPageKey(key: Uint8Array): Uint8Array | undefined {
  if (key.length !== PAGE_KEY_BYTES || !hasMark(key, 0, PAGE_MARK)) return undefined
  return Uint8Array.from(key).fill(0xff, PAGE_MARK.length + TAG_BYTES)
}

/** Returns a view of the id in the key of a page or of an owner record. */
export function collectionIdOf(key: Uint8Array): Uint8Array {
  const at = (isOwnerKey(key) ? OWNER_MARK : PAGE_MARK).length + TAG_BYTES
  return key.subarray(at, at + COLLECTION_ID_BYTES)
}

/** `isDead u8 | keepUntil f64 | key`. */
export function encodeOwnerRecord({ key, isDead, keepUntil }: OwnerRecord): Uint8Array {
  const bytes = Buffer.allocUnsafe(9 + key.length)
  bytes.writeUInt8(isDead ? 1 : 0)
  bytes.writeDoubleLE(keepUntil, 1)
  bytes.set(key, 9)
  return bytes
}

/** Returns null if the bytes are malformed. The key is a view. */
export function decodeOwnerRecord(bytes: Uint8Array): OwnerRecord | null {
  if (bytes.length <= 9 || bytes.length > 9 + limits.storedKeyBytes) return null
  return { isDead: bytes[0] !== 0, keepUntil: bufferOf(bytes).readDoubleLE(1), key: bytes.subarray(9) }
}
