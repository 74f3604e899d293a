// The row that LevelDB holds in place of a value that is in a value file (docs/internals/storage-formats.md, "Value files").
import zlib from 'node:zlib'
import { asBuffer, readUint64, writeUint53 } from '../rows/key.ts'
import { offHeap } from '../../off-heap.ts'

/** The place of a value. */
export interface ValueLocation {
  /** The whole key of the row. */
  readonly key: Uint8Array
  readonly file: number
  readonly offset: number
  readonly length: number
}

export interface ValuePointer extends ValueLocation {
  /** The CRC-32 of the key and the value, as in a row that holds its value. */
  readonly checksum: number
}

const OFFSET_AT = 8
const LENGTH_AT = 12
const VALUE_CHECKSUM_AT = 16
const ROW_CHECKSUM_AT = 20
const ROW_BYTES = 24

export function encodePointer({ key, file, offset, length, checksum }: ValuePointer): Buffer {
  const row = Buffer.allocUnsafe(ROW_BYTES)
  writeUint53(row, file, 0)
  row.writeUInt32BE(offset, OFFSET_AT)
  row.writeUInt32BE(length, LENGTH_AT)
  row.writeUInt32BE(checksum, VALUE_CHECKSUM_AT)
  row.writeUInt32BE(invertedChecksum(key, row), ROW_CHECKSUM_AT)
  return row
}

/** Returns null if the row holds its value itself, or is damaged. */
export function decodePointer(key: Uint8Array, sealed: Uint8Array): ValuePointer | null {
  if (sealed.length !== ROW_BYTES) return null
  const row = asBuffer(sealed)
  if (row.readUInt32BE(ROW_CHECKSUM_AT) !== invertedChecksum(key, row)) return null
  return {
    key,
    file: readUint64(row, 0),
    offset: row.readUInt32BE(OFFSET_AT),
    length: row.readUInt32BE(LENGTH_AT),
    checksum: row.readUInt32BE(VALUE_CHECKSUM_AT),
  }
}

export function isPointer(value: Uint8Array | ValuePointer | undefined): value is ValuePointer {
  return value !== undefined && !ArrayBuffer.isView(value)
}

/** A pointer ends with the complement of a row's usual checksum, so no value can pass for a pointer, whatever its bytes are. */
function invertedChecksum(key: Uint8Array, row: Buffer): number {
  return ~zlib.crc32(row.subarray(0, ROW_CHECKSUM_AT), zlib.crc32(offHeap(key))) >>> 0
}
