// The stored form of tags: the keys that hold their state, and the header of a tagged value (docs/internals/tags.md, "Stored form").
// Nodes store both as ordinary data.
import { decodeUtf8, utf8 } from '../bytes/text.ts'
import { startsWith } from '../bytes/starts-with.ts'
import { crc16 } from '../keys/slot.ts'
import { TAG_BYTES, TAG_INTEGER, type Value, valueLength } from './value.ts'

/** No built-in codec writes a value that begins so: 0xc1 is unused in MessagePack and cannot occur in UTF-8. */
const MARK = Uint8Array.of(0xc1, ...utf8('quorate tags'))
const FORMAT = 1
const ORIGIN_AT = MARK.length + 1
const MOMENT_AT = ORIGIN_AT + 8
const COUNT_AT = MOMENT_AT + 8
const TAGS_AT = COUNT_AT + 2
const STATE_MARK = utf8('\0tags{')

/**
 * A codec with this property receives tagged values with their header and unchecked, and its conditions see whatever is stored.
 * Tools that copy or delete entries need that: a copy without the header would outlive its invalidation, and a check would hide the entries of other scopes.
 */
export const KEEPS_TAG_HEADER: unique symbol = Symbol.for('quorate.keepsTagHeader')

/** With this option, a scan with such a codec leaves out the invalidated entries of its own scope. */
export const SKIPS_INVALIDATED: unique symbol = Symbol.for('quorate.skipsInvalidated')

export interface TagHeader {
  /** A hash of the cluster's ID and the tag scope, as 16 hexadecimal digits. Moments of different origins are not comparable. */
  readonly origin: string
  /** The version that the scope's `head` key had before the value was loaded. */
  readonly moment: number
  readonly tags: readonly string[]
}

export interface TaggedValue extends TagHeader {
  /** The value as it would be stored without tags. */
  readonly value: Value
}

/** Returns the prefix of a scope's state keys. Its hash tag puts them all in one slot. */
export const tagStatePrefix = (scope: string): string => scope + stateInfix(utf8(scope))

/** Whether the key holds the tag state of any scope. A copy of such a key must never be restored, because it would revive entries. */
export function isTagStateKey(key: Uint8Array): boolean {
  for (let at = key.indexOf(0); at >= 0; at = key.indexOf(0, at + 1)) {
    const rest = key.subarray(at)
    if (startsWith(rest, STATE_MARK) && startsWith(rest, utf8(stateInfix(key.subarray(0, at))))) return true
  }
  return false
}

/** A cheap `isTagStateKey` for statistics: it allocates nothing, and does not check the hash of the scope. */
export function hasTagStateMark(key: Uint8Array): boolean {
  for (let at = 0; at + STATE_MARK.length < key.length; at += 1) {
    if (key[at] !== 0) continue
    let matched = 1
    while (matched < STATE_MARK.length && key[at + matched] === STATE_MARK[matched]) matched += 1
    if (matched === STATE_MARK.length) return true
  }
  return false
}

/** Whether the bytes begin with the mark of a tagged value, in any format. */
export const isTaggedValue = (bytes: Uint8Array): boolean => bytes[0] === 0xc1 && startsWith(bytes, MARK)

export function encodeTaggedValue({ origin, moment, tags, value }: TaggedValue): Uint8Array {
  const tagBytes = tags.reduce((sum, tag) => sum + 2 + Buffer.byteLength(tag), 0)
  const bytes = new Uint8Array(TAGS_AT + tagBytes + valueLength(value))
  const buffer = Buffer.from(bytes.buffer)
  buffer.set(MARK)
  buffer.writeUInt8(FORMAT, MARK.length)
  buffer.write(origin, ORIGIN_AT, 'hex')
  buffer.writeDoubleLE(moment, MOMENT_AT)
  let at = buffer.writeUInt16LE(tags.length, COUNT_AT)
  for (const tag of tags) {
    at = buffer.writeUInt16LE(Buffer.byteLength(tag), at)
    at += buffer.write(tag, at)
  }
  if (value.type === 'integer') buffer.writeDoubleLE(value.integer, buffer.writeUInt8(TAG_INTEGER, at))
  else buffer.set(value.bytes, buffer.writeUInt8(TAG_BYTES, at))
  return bytes
}

/** Parses a tagged value, whose inner bytes are a view of `bytes`. Returns null if it is untagged, malformed, or in an unknown format. */
export function decodeTaggedValue(bytes: Uint8Array): TaggedValue | null {
  if (!isTaggedValue(bytes) || bytes.length <= TAGS_AT || bytes[MARK.length] !== FORMAT) return null
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const moment = buffer.readDoubleLE(MOMENT_AT)
  if (!Number.isSafeInteger(moment) || moment < 0) return null
  const tags: string[] = []
  let at = TAGS_AT
  for (let count = buffer.readUInt16LE(COUNT_AT); count > 0; count -= 1) {
    if (at + 2 > bytes.length) return null
    const end = at + 2 + buffer.readUInt16LE(at)
    const tag = decodeUtf8(bytes.subarray(at + 2, end))
    if (tag === null) return null
    tags.push(tag)
    at = end
  }
  const origin = buffer.toString('hex', ORIGIN_AT, MOMENT_AT)
  if (bytes[at] === TAG_BYTES)
    return { origin, moment, tags, value: { type: 'bytes', bytes: bytes.subarray(at + 1) } }
  if (bytes[at] !== TAG_INTEGER || bytes.length !== at + 9) return null
  const integer = buffer.readDoubleLE(at + 1)
  return Number.isSafeInteger(integer) ? { origin, moment, tags, value: { type: 'integer', integer } } : null
}

const stateInfix = (scope: Uint8Array): string => `\0tags{${crc16(scope).toString(16).padStart(4, '0')}}`
