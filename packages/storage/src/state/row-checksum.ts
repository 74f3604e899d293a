// The checksum at the end of every value. LevelDB returns flipped bytes without an error (docs/internals/storage.md), so each row has to
// prove itself.
import zlib from 'node:zlib'
import { asBuffer } from './row-key.ts'

export const ROW_CHECKSUM_BYTES = 4

/** Returns `value | crc32 u32`; the checksum covers the value and the full key, which holds group and generation. */
export function appendChecksum(key: Uint8Array, value: Uint8Array): Buffer {
  const sealed = Buffer.allocUnsafe(value.length + ROW_CHECKSUM_BYTES)
  sealed.set(value, 0)
  sealed.writeUInt32BE(zlib.crc32(value, zlib.crc32(key)), value.length)
  return sealed
}

/** Returns the value without its checksum, as a view; null if the row is not what was written under this key. */
export function verifyChecksum(key: Uint8Array, sealed: Uint8Array): Uint8Array | null {
  if (sealed.length < ROW_CHECKSUM_BYTES) return null
  const value = new Uint8Array(sealed.buffer, sealed.byteOffset, sealed.length - ROW_CHECKSUM_BYTES)
  const expected = asBuffer(sealed).readUInt32BE(value.length)
  return zlib.crc32(value, zlib.crc32(key)) === expected ? value : null
}
