// The 16 bytes with which a stored HyperLogLog begins: `HYLL`, the encoding, three unused bytes, and a cached count in little-endian
// order. The highest bit of the count marks it as stale.
import { REGISTERS } from './registers.ts'

export const HEADER_BYTES = 16
/** The length of every dense value, which has six bits for each register. */
export const DENSE_BYTES: number = HEADER_BYTES + (REGISTERS * 6) / 8

const MAGIC = Buffer.from('HYLL').readUInt32BE()
const ENCODING_AT = 4
const COUNT_AT = 8
const STALE_AT = 15
const STALE_BIT = 0x80
const encodings = { dense: 0, sparse: 1 } as const

/** Checks only the header and the length. The opcodes of a sparse value may still be corrupt. */
export const isHyperLogLog = (text: Buffer): boolean =>
  text.length >= HEADER_BYTES &&
  text.readUInt32BE() === MAGIC &&
  (isDense(text) ? text.length === DENSE_BYTES : text[ENCODING_AT] === encodings.sparse)

export const isDense = (value: Buffer): boolean => value[ENCODING_AT] === encodings.dense

/** Returns the header of an empty sparse value. */
export function newHeader(): Buffer {
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32BE(MAGIC)
  header[ENCODING_AT] = encodings.sparse
  return header
}

export function markDense(value: Buffer): void {
  value[ENCODING_AT] = encodings.dense
}

export const cachedCountOf = (value: Buffer): bigint | null =>
  (value.readUInt8(STALE_AT) & STALE_BIT) === 0 ? value.readBigInt64LE(COUNT_AT) : null

export function markCountStale(value: Buffer): void {
  value[STALE_AT] = value.readUInt8(STALE_AT) | STALE_BIT
}
