// Converts between Redis's binary-safe strings and the typed values (numbers, strings) of native Quorate clients.
import { isUtf8 } from 'node:buffer'
import {
  bufferOf,
  createBoundedUnpacker,
  describeInstance,
  limits,
  type Value,
  wrappedBinaryOf,
} from '@quorate/protocol'

/** The longest Redis string that is sure to fit one entry. Its stored form adds a MessagePack header of up to 5 bytes. */
export const STRING_BYTES_MAX: number = limits.valueBytes - 5

/** MessagePack type codes. The two codes after each of `STR_8` and `BIN_8` are the variants with 16-bit and 32-bit lengths. */
const [FIXSTR, STR_8, BIN_8] = [0xa0, 0xd9, 0xc4]

const [MINUS, ZERO] = [0x2d, 0x30]

/** Parses a safe integer in Redis's canonical decimal form. Returns null for any other string. */
export function parseInteger(text: Buffer): number | null {
  const start = text[0] === MINUS ? 1 : 0
  if (text.length === start || (text[start] === ZERO && text.length > 1)) return null
  let integer = 0
  for (let at = start; at < text.length; at += 1) {
    const digit = (text[at] ?? 0) - ZERO
    integer = 10 * integer + digit
    if (digit < 0 || digit > 9 || integer > Number.MAX_SAFE_INTEGER) return null
  }
  return start === 0 ? integer : -integer
}

/** Returns an integer, or a MessagePack string or binary value. `redisStringOf` converts it back to the same bytes. */
export function storedValueOf(text: Buffer): Value {
  const integer = parseInteger(text)
  if (integer !== null) return { type: 'integer', integer }
  const { length } = text
  const isString = isUtf8(text)
  const lengthBytes = isString && length < 32 ? 0 : length < 0x100 ? 1 : length < 0x1_00_00 ? 2 : 4
  const bytes = Buffer.allocUnsafe(1 + lengthBytes + length)
  if (lengthBytes === 0) bytes[0] = FIXSTR + length
  else {
    bytes[0] = (isString ? STR_8 : BIN_8) + (lengthBytes >> 1)
    bytes.writeUIntBE(length, 1, lengthBytes)
  }
  bytes.set(text, 1 + lengthBytes)
  return { type: 'bytes', bytes }
}

/** Returns the string of a value that needs no decoding, and null for any other. The result may be a view, so do not modify it. */
export function plainStringOf(value: Value): Buffer | null {
  if (value.type === 'integer') return Buffer.from(String(value.integer), 'latin1')
  const bytes = wrappedBinaryOf(value.bytes) ?? value.bytes
  const start = headerBytesOf(bytes)
  if (start === 0) return null
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + start, bytes.length - start)
  // The decoder replaces invalid UTF-8 in a string, and all readers must see the same value.
  return isBinary(bytes) || isUtf8(text) ? text : null
}

/** Returns any stored value as Redis clients see it. The result may be a view. */
export const redisStringOf = (value: Value): Buffer =>
  plainStringOf(value) ?? toRedisString(decodeStored(value))

const unpack = createBoundedUnpacker(describeInstance)

/** Decodes MessagePack, and passes through the bytes of any other codec. */
export function decodeStored(value: Value): unknown {
  if (value.type === 'integer') return value.integer
  try {
    // msgpackr adds a property to its input, so it gets a view of its own.
    return unpack(bufferOf(value.bytes)) ?? null
  } catch {
    return value.bytes
  }
}

export function isBinary(bytes: Uint8Array): boolean {
  const type = bytes[0] ?? 0
  return type >= BIN_8 && type <= BIN_8 + 2
}

/** Returns the header length if the bytes are exactly one MessagePack string or binary value, and 0 otherwise. */
export function headerBytesOf(bytes: Uint8Array): number {
  const { length } = bytes
  const type = bytes[0] ?? 0
  if (length <= 32 && type === FIXSTR + length - 1) return 1
  const variant = type - (type >= STR_8 ? STR_8 : BIN_8)
  if (variant < 0 || variant > 2) return 0
  const header = 1 + (1 << variant)
  let declared = 0
  for (let at = 1; at < header; at += 1) declared = 256 * declared + (bytes[at] ?? 0)
  return declared === length - header ? header : 0
}

export function toRedisString(value: unknown): Buffer {
  if (typeof value === 'string') return Buffer.from(value)
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  if (typeof value === 'number' || typeof value === 'bigint') return Buffer.from(String(value))
  return Buffer.from(JSON.stringify(value, jsonReplacer))
}

/** Converts the values that `JSON.stringify` cannot handle: it throws on a BigInt, and prints every `Map` and `Set` as `{}`. */
function jsonReplacer(_key: string, part: unknown): unknown {
  if (typeof part === 'bigint') return String(part)
  // `Buffer` has a `toJSON`, but a value with a `Buffer` has its other bytes decoded as plain arrays.
  if (part instanceof Uint8Array) return bufferOf(part).toJSON()
  return part instanceof Map || part instanceof Set ? [...part] : part
}
