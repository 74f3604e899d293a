// Converts between Redis's binary-safe strings and the typed values (numbers, strings) of native Quorate clients.
import { isUtf8 } from 'node:buffer'
import { limits, type Value } from '@quorate/protocol'
import { redisCodec } from './codec.ts'
import { encodeBulk, EncodedReply, type Reply } from '../protocol/reply.ts'

/** The maximum length of a Redis string. Its stored form adds a MessagePack header of up to 5 bytes. */
export const STRING_BYTES_MAX: number = limits.valueBytes - 5

/** MessagePack type codes. The two codes after each of `STR_8` and `BIN_8` are the variants with 16-bit and 32-bit lengths. */
const [FIXSTR, STR_8, BIN_8] = [0xa0, 0xd9, 0xc4]

const INTEGER = /^(?:0|-?[1-9]\d{0,15})$/

/** Parses a safe integer in Redis's canonical decimal form. Returns null for any other string. */
export function parseInteger(text: Buffer): number | null {
  if (text.length > 17) return null
  const digits = text.toString('latin1')
  const integer = INTEGER.test(digits) ? Number(digits) : Number.NaN
  return Number.isSafeInteger(integer) ? integer : null
}

/** Converts a Redis string to the value to store. `toRedisString` converts it back to the same bytes. */
export const valueOf = (text: Buffer): unknown =>
  parseInteger(text) ?? (isUtf8(text) ? text.toString() : new Uint8Array(text))

/** Like `valueOf`, but returns the encoded (MessagePack) form directly, without creating a JavaScript string. */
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

/**
 * Builds the GET reply for a stored value. Strings and binary values are copied directly, because decoding them would take longer than the
 * read itself.
 */
export function replyOfStored(value: Value): Reply {
  if (value.type === 'integer') return toRedisString(value.integer)
  const { bytes } = value
  const start = headerBytesOf(bytes)
  if (start > 0) {
    const reply = encodeBulk(bytes, start)
    // Strings with invalid UTF-8 take the slow path. The decoder replaces invalid bytes, and GET must return the same value as other
    // commands.
    if (bytes[0] === BIN_8 || bytes[0] === BIN_8 + 1 || isUtf8(reply)) return new EncodedReply(reply)
  }
  const decoded = redisCodec.decode(bytes)
  return decoded === undefined ? null : toRedisString(decoded)
}

/** Returns the header length if the bytes are exactly one MessagePack string or binary value under 64 KiB, and 0 otherwise. */
function headerBytesOf(bytes: Uint8Array): number {
  const { length } = bytes
  const type = bytes[0]
  if (length <= 32 && type === FIXSTR + length - 1) return 1
  if (type === STR_8 || type === BIN_8) return bytes[1] === length - 2 ? 2 : 0
  if (type !== STR_8 + 1 && type !== BIN_8 + 1) return 0
  return 256 * (bytes[1] ?? 0) + (bytes[2] ?? 0) === length - 3 ? 3 : 0
}

export function toRedisString(value: unknown): Buffer {
  if (typeof value === 'string') return Buffer.from(value)
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  if (typeof value === 'number' || typeof value === 'bigint') return Buffer.from(String(value))
  return Buffer.from(JSON.stringify(value, jsonReplacer))
}

/** Without it, `JSON.stringify` throws at a BigInt, and shows every `Map` and `Set` as `{}`. */
function jsonReplacer(_key: string, part: unknown): unknown {
  if (typeof part === 'bigint') return String(part)
  return part instanceof Map || part instanceof Set ? [...part] : part
}
