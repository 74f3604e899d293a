// A user's value in its tagged form: one tag byte, then the bytes, or the integer as float64.
import assert from 'node:assert/strict'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { allocOwned } from '../bytes/allocate.ts'
import { limits } from '../limits.ts'

/**
 * A user's value: either opaque bytes from the client's codec, or a safe integer. On the wire, a tag byte (0 for bytes, 1 for an integer)
 * is followed by the bytes or a little-endian float64.
 */
export type Value =
  | { readonly type: 'bytes'; readonly bytes: Uint8Array }
  | { readonly type: 'integer'; readonly integer: number }

export const TAG_BYTES = 0
export const TAG_INTEGER = 1
/** The encoded size of an integer: the tag byte plus a float64. */
export const INTEGER_LENGTH = 9
/** The encoded size of the largest value, including its tag byte. */
export const VALUE_LENGTH_MAX: number = limits.valueBytes + 1

/** A codec with this property may get a slice of a shared buffer, as the built-in codecs do. Others get a copy of their own. */
export const READS_SLICES: unique symbol = Symbol.for('quorate.readsSlices')

/** Returns the length of a value's tagged form. */
export function valueLength(value: Value): number {
  return value.type === 'bytes' ? value.bytes.length + 1 : INTEGER_LENGTH
}

/** Encodes a standalone value with its tag, for storage rows and stored answers. */
export function encodeValue(value: Value): Uint8Array {
  if (value.type === 'bytes') {
    if (value.bytes.length > limits.valueBytes) assert.fail(`value too large: ${value.bytes.length} bytes`)
    const bytes = allocOwned(value.bytes.length + 1)
    bytes[0] = TAG_BYTES
    bytes.set(value.bytes, 1)
    return bytes
  }
  const writer = new ByteWriter(INTEGER_LENGTH)
  writeValue(writer, value)
  return writer.finish()
}

/**
 * Decodes a tagged value that spans all of `bytes`. A bytes value is a *view*, so copy it if it must outlive `bytes`.
 * @throws BadFrameError
 */
export function decodeValue(bytes: Uint8Array): Value {
  // Fast path: every read of an entry calls this function, and creating a `ByteReader` would cost more than the rest of the read.
  if (bytes[0] === TAG_BYTES && bytes.length <= VALUE_LENGTH_MAX && bytes.constructor === Uint8Array)
    return { type: 'bytes', bytes: bytes.subarray(1) }
  const reader = new ByteReader(bytes)
  return readValue(reader, bytes.length, 'view')
}

/** Pass `share` only for a value whose bytes never change. */
export function writeValue(writer: ByteWriter, value: Value, take: 'copy' | 'share' = 'copy'): void {
  if (value.type === 'integer') {
    writer.u8(TAG_INTEGER, 'tag')
    writer.integer(value.integer, 'integer value')
    return
  }
  if (value.bytes.length > limits.valueBytes) assert.fail(`value too large: ${value.bytes.length} bytes`)
  writer.u8(TAG_BYTES, 'tag')
  if (take === 'share') writer.share(value.bytes)
  else writer.raw(value.bytes)
}

/** Reads a tagged value of `length` bytes. */
export function readValue(reader: ByteReader, length: number, take: 'view' | 'copy'): Value {
  if (readTag(reader, length) === TAG_INTEGER) return { type: 'integer', integer: reader.integer() }
  return {
    type: 'bytes',
    bytes: take === 'view' ? reader.view(length - 1) : reader.pooledCopy(length - 1),
  }
}

/** Validates and skips a value like `readValue`, without allocating an object. */
export function skipValue(reader: ByteReader, length: number): void {
  if (readTag(reader, length) === TAG_INTEGER) reader.integer()
  else reader.skip(length - 1)
}

function readTag(reader: ByteReader, length: number): number {
  if (length === 0 || length > VALUE_LENGTH_MAX) reader.fail('value length out of range')
  const tag = reader.u8()
  if (tag > TAG_INTEGER) reader.fail('unknown value tag')
  if (tag === TAG_INTEGER && length !== INTEGER_LENGTH) reader.fail('integer value has the wrong length')
  return tag
}
