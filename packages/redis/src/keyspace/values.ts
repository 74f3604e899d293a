// Translates values between clients of Redis, which know texts of any bytes, and clients of Quorate, which know numbers and strings.
import { isUtf8 } from 'node:buffer'
import { limits, type Value } from '@quorate/protocol'
import { redisCodec } from './codec.ts'
import { encodeBulk, EncodedReply, type Reply } from '../protocol/reply.ts'

/** Bytes of the longest text: the cluster keeps it in a frame of up to 5 bytes. */
export const STRING_BYTES_MAX: number = limits.valueBytes - 5

/** Types of MessagePack. The two types after `STR_8` and `BIN_8` have lengths of 16 and 32 bits. */
const [FIXSTR, STR_8, BIN_8] = [0xa0, 0xd9, 0xc4]

const INTEGER = /^(?:0|-?[1-9]\d{0,15})$/

/** Returns the integer that this text is, written as Redis writes it; null for any other text. */
export function parseInteger(text: Buffer): number | null {
  if (text.length > 17) return null
  const digits = text.toString('latin1')
  const integer = INTEGER.test(digits) ? Number(digits) : Number.NaN
  return Number.isSafeInteger(integer) ? integer : null
}

/** Returns the value that the cluster keeps for a text: `toRedisString` returns the same bytes of it again. */
export const valueOf = (text: Buffer): unknown =>
  parseInteger(text) ?? (isUtf8(text) ? text.toString() : new Uint8Array(text))

/** Returns the same value as the cluster stores it, in MessagePack, without making a string of the text first. */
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

/** Returns the reply that shows a stored value. A string or bytes are copied straight into it: decoding would take longer than the read. */
export function replyOfStored(value: Value): Reply {
  if (value.type === 'integer') return toRedisString(value.integer)
  const { bytes } = value
  const start = headerBytesOf(bytes)
  if (start > 0) {
    const reply = encodeBulk(bytes, start)
    // The decoder replaces invalid UTF-8 in a string, and GET must show the same as all other commands.
    if (bytes[0] === BIN_8 || bytes[0] === BIN_8 + 1 || isUtf8(reply)) return new EncodedReply(reply)
  }
  const decoded = redisCodec.decode(bytes)
  return decoded === undefined ? null : toRedisString(decoded)
}

/** Returns the length of the header if the bytes are exactly one string or binary of less than 64 KiB, and otherwise 0. */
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
