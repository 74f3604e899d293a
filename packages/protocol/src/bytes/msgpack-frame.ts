// Encodes infrequent frame types as MessagePack arrays. Untrusted bytes are validated before they reach msgpackr, because a small input
// could declare an array of 2^32 elements, nest a million levels deep, or use an extension that creates classes, dates or regular
// expressions.
import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import { Packr } from 'msgpackr'
import { BadFrameError } from './bad-frame-error.ts'
import { ByteReader } from './byte-reader.ts'
import { isLogPosition } from './numbers.ts'
import { isWellFormed } from './text.ts'

/** The values allowed in a MessagePack frame. */
export type PackableValue = null | boolean | number | string | Uint8Array | readonly PackableValue[]

/** Maximum array nesting. The deepest MessagePack frame, a snapshot chunk, needs 3 levels. */
const DEPTH_MAX = 4

const packr: Packr = new Packr({ useRecords: false, structuredClone: false })

/** Packs `type u8 | MessagePack` into a new buffer, because msgpackr's results share a pool. */
export function packFrame(type: number, fields: readonly PackableValue[]): Uint8Array {
  fields.forEach(assertPackable)
  const packed = packr.pack(fields)
  const frame = new Uint8Array(packed.length + 1)
  frame[0] = type
  frame.set(packed, 1)
  return frame
}

/** Asserts that every number is a non-negative safe integer or a log position, and that every string is well-formed. */
function assertPackable(value: PackableValue): void {
  if (typeof value === 'number' && !isLogPosition(value))
    assert.fail(`expected a non-negative safe integer, got ${String(value)}`)
  if (typeof value === 'string' && !isWellFormed(value)) assert.fail('string contains a lone surrogate')
  if (Array.isArray(value)) value.forEach(assertPackable)
}

/**
 * Unpacks everything after the type byte. Accepts only nil, booleans, integers up to 32 bits, float64, well-formed strings, binary and
 * arrays, with no trailing bytes. Binary values are *views* of `bytes`.
 * @throws BadFrameError
 */
export function unpackFrame(bytes: Uint8Array): unknown {
  const reader = new ByteReader(bytes)
  reader.skip(1)
  walk(reader, DEPTH_MAX)
  reader.end()
  try {
    return packr.unpack(Buffer.from(bytes.buffer, bytes.byteOffset + 1, bytes.byteLength - 1))
  } catch (error) {
    throw new BadFrameError('invalid MessagePack', { cause: error })
  }
}

/** Validates and skips one MessagePack value (see "Formats" in the specification). Multi-byte lengths are big-endian. */
function walk(reader: ByteReader, depth: number): void {
  const token = reader.u8()
  if (token < 0x80 || token >= 0xe0) return
  if (token < 0x90) reader.fail('MessagePack maps are not allowed in a frame')
  if (token < 0xa0) walkArray(reader, token & 0x0f, depth)
  else if (token < 0xc0) walkText(reader, token & 0x1f)
  else walkToken(reader, token, depth)
}

function walkToken(reader: ByteReader, token: number, depth: number): void {
  switch (token) {
    case 0xc0:
    case 0xc2:
    case 0xc3:
      return
    case 0xc4:
    case 0xc5:
    case 0xc6:
      reader.skip(bigEndian(reader, 1 << (token - 0xc4)))
      return
    case 0xcb:
      reader.skip(8)
      return
    case 0xcc:
    case 0xcd:
    case 0xce:
      reader.skip(1 << (token - 0xcc))
      return
    case 0xd0:
    case 0xd1:
    case 0xd2:
      reader.skip(1 << (token - 0xd0))
      return
    case 0xd9:
    case 0xda:
    case 0xdb:
      walkText(reader, bigEndian(reader, 1 << (token - 0xd9)))
      return
    case 0xdc:
    case 0xdd:
      walkArray(reader, bigEndian(reader, 2 << (token - 0xdc)), depth)
      return
    default:
      reader.fail('unsupported MessagePack type')
  }
}

function walkArray(reader: ByteReader, length: number, depth: number): void {
  if (depth === 0) reader.fail('MessagePack nested too deep')
  for (let at = 0; at < length; at += 1) walk(reader, depth - 1)
}

function walkText(reader: ByteReader, length: number): void {
  if (!isUtf8(reader.view(length))) reader.fail('invalid UTF-8')
}

function bigEndian(reader: ByteReader, length: number): number {
  let value = 0
  for (let at = 0; at < length; at += 1) value = value * 256 + reader.u8()
  return value
}
