// CRC-32C (Castagnoli), which LevelDB's files use and which node:zlib lacks in Deno 2.9, Bun 1.5 and the first releases of Node 26. The
// implementation is table-driven and processes eight bytes per step, because every startup checksums the entire state store.
import { endianness } from 'node:os'

const MASK_DELTA = 0xa282_ead8
const POLYNOMIAL = 0x82f6_3b78
/** The number of bytes per step, and of lookup tables. Table n holds the CRC of a byte followed by n zero bytes. */
const STEP_BYTES = 8
const TABLE: Int32Array = buildTables()
/** Reading whole words requires little-endian byte order. Big-endian machines process one byte at a time. */
const HAS_WORDS: boolean = endianness() === 'LE'

export function crc32c(bytes: Uint8Array): number {
  // An `Int32Array` must be 4-byte aligned, so process any leading unaligned bytes individually.
  const from = HAS_WORDS ? Math.min(bytes.length, -bytes.byteOffset & 3) : bytes.length
  const steps = Math.floor((bytes.length - from) / STEP_BYTES)
  const words = new Int32Array(bytes.buffer, steps === 0 ? 0 : bytes.byteOffset + from, steps * 2)
  const crc = overWords(overBytes(-1, bytes, 0, from), words)
  return ~overBytes(crc, bytes, from + steps * STEP_BYTES, bytes.length) >>> 0
}

/** Masks the checksum as LevelDB stores it (util/crc32c.h), so that a checksum over checksums stays useful. */
export function maskedCrc32c(bytes: Uint8Array): number {
  const crc = crc32c(bytes)
  return (((crc >>> 15) | (crc << 17)) + MASK_DELTA) >>> 0
}

function overBytes(start: number, bytes: Uint8Array, from: number, to: number): number {
  let crc = start
  for (let at = from; at < to; at += 1) crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0)
  return crc
}

function overWords(start: number, words: Int32Array): number {
  let crc = start
  for (let at = 0; at < words.length; at += 2) {
    const first = crc ^ (words[at] ?? 0)
    const second = words[at + 1] ?? 0
    crc =
      (TABLE[0x700 + (first & 0xff)] ?? 0) ^
      (TABLE[0x600 + ((first >>> 8) & 0xff)] ?? 0) ^
      (TABLE[0x500 + ((first >>> 16) & 0xff)] ?? 0) ^
      (TABLE[0x400 + (first >>> 24)] ?? 0) ^
      (TABLE[0x300 + (second & 0xff)] ?? 0) ^
      (TABLE[0x200 + ((second >>> 8) & 0xff)] ?? 0) ^
      (TABLE[0x100 + ((second >>> 16) & 0xff)] ?? 0) ^
      (TABLE[second >>> 24] ?? 0)
  }
  return crc
}

/** Builds the lookup tables, of 256 entries each, concatenated in one array. */
function buildTables(): Int32Array {
  const table = new Int32Array(STEP_BYTES * 256)
  for (let byte = 0; byte < 256; byte += 1) {
    let crc = byte
    for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 0 ? crc >>> 1 : (crc >>> 1) ^ POLYNOMIAL
    table[byte] = crc
  }
  for (let at = 256; at < table.length; at += 1) {
    const before = table[at - 256] ?? 0
    table[at] = (before >>> 8) ^ (table[before & 0xff] ?? 0)
  }
  return table
}
