// The layout, size and checksum of a row in a snapshot chunk.
import zlib from 'node:zlib'
import { binary, integer, type Layout, record, u32 } from '../bytes/msgpack-layout.ts'
import { U8_MAX } from '../bytes/numbers.ts'
import { slot } from '../frame/fields.ts'
import type { SnapshotRow } from './peer-frame.ts'
import { offHeap } from '../bytes/off-heap.ts'

/** `kind u8 | slot u16 | keyLen u32`. */
const ROW_HEADER_BYTES = 7
/** The maximum overhead of a row beyond its key and value: the header of a five-element array, kind, slot, two lengths and checksum. */
const ROW_BYTES_MAX = 24

export const snapshotRow: Layout<SnapshotRow> = record({
  kind: integer(0, U8_MAX),
  slot,
  key: binary(),
  value: binary(),
  checksum: u32,
})

/**
 * Returns the crc32 of `kind u8 | slot u16 | keyLen u32 | key | value`, little-endian. The key length makes the boundary between key and
 * value unambiguous. The codec does not verify the checksum; the receiver does, before it stages a row.
 */
export function rowChecksum(row: Pick<SnapshotRow, 'kind' | 'slot' | 'key' | 'value'>): number {
  const header = new DataView(new ArrayBuffer(ROW_HEADER_BYTES))
  header.setUint8(0, row.kind)
  header.setUint16(1, row.slot, true)
  header.setUint32(3, row.key.length, true)
  return zlib.crc32(offHeap(row.value), zlib.crc32(offHeap(row.key), zlib.crc32(header)))
}

/** Returns an upper bound on the bytes that a row adds to a chunk. */
export function snapshotRowBytesMax(row: Pick<SnapshotRow, 'key' | 'value'>): number {
  return ROW_BYTES_MAX + row.key.length + row.value.length
}
