// Checksums that are seeded with the directory and the position, so that a misdirected, foreign or stale record fails validation (G11).
import zlib from 'node:zlib'

/**
 * Returns the checksum seed for `offset` in `segment`. The multipliers are odd, so every offset in a segment gets a distinct seed, and
 * different seeds always give different CRCs for the same bytes.
 */
export function seedAt(directorySeed: number, segment: number, offset: number): number {
  return (directorySeed ^ Math.imul(segment, 0x9e3779b1) ^ Math.imul(offset, 0x85ebca6b)) >>> 0
}

export function seedOf(dirId: Uint8Array): number {
  return zlib.crc32(dirId)
}

export function checksum(bytes: Uint8Array, start: number): number {
  return zlib.crc32(bytes, start)
}
