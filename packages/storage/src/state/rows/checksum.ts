// The checksum appended to every stored value. Each row needs its own checksum because LevelDB returns corrupt bytes without an error
// (docs/internals/storage.md).
import zlib from 'node:zlib'
import { readUint32 } from './key.ts'
import { offHeap } from '../../off-heap.ts'

export const ROW_CHECKSUM_BYTES = 4

/** Returns `value | crc32 u32`; the checksum covers the value and the full key, which holds group and generation. */
export function appendChecksum(key: Uint8Array, value: Uint8Array): Buffer {
  const sealed = Buffer.allocUnsafe(value.length + ROW_CHECKSUM_BYTES)
  sealed.set(value, 0)
  sealed.writeUInt32BE(checksumOf(key, value), value.length)
  return sealed
}

/** Returns the checksum of a row whose value follows its key in memory. */
export function checksumOfJoined(keyAndValue: Uint8Array): number {
  return zlib.crc32(keyAndValue)
}

/** Returns a view of the value without its checksum, or null if the checksum does not match this key and value. */
export function verifyChecksum(key: Uint8Array, sealed: Uint8Array): Uint8Array | null {
  if (sealed.length < ROW_CHECKSUM_BYTES) return null
  const value = new Uint8Array(sealed.buffer, sealed.byteOffset, sealed.length - ROW_CHECKSUM_BYTES)
  const expected = readUint32(sealed, value.length)
  return checksumOf(key, value) === expected ? value : null
}

export function checksumOf(key: Uint8Array, value: Uint8Array): number {
  return zlib.crc32(offHeap(value), zlib.crc32(offHeap(key)))
}
