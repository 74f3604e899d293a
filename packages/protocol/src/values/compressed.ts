// The stored form of a compressed value: a mark, the original length as a little-endian u32, and a Brotli stream
// (docs/guide/values.md, "Compression"). Only clients and tools know it; to a shard, it is a value like any other.
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { ownedCopy } from '../bytes/allocate.ts'
import { STORED_VALUE_BYTES_MAX } from './large-value.ts'
import { startsWith } from '../bytes/starts-with.ts'

/** Readers of MessagePack and JSON fail at the first byte, because 0xc1 is unused in MessagePack and invalid in UTF-8. */
const MARK = Uint8Array.of(0xc1, ...new TextEncoder().encode('quorate brot'))
const HEADER_BYTES = MARK.length + 4

/** A call of Brotli has a fixed cost, which the few bytes that a smaller value can save do not repay. */
const INPUT_BYTES_MIN = 1_024
/** Each read pays for decompression, so a value must shrink at least to this fraction. */
const RATIO_MAX = 7 / 8
/** On JSON, this quality needs about half the CPU time of deflate's fastest level, for 4 % more bytes. */
const QUALITY = 1

/** A sample consists of runs, because single bytes at a fixed distance could all be the same byte of a number. */
const SAMPLE_RUNS = 64
const RUN_BYTES = 8
/** The 512 bytes of a random sample have 221 different values, with a standard deviation of 4.5. Text has under 130. */
const RANDOM_DISTINCT_MIN = 208
const isSampled = new Uint8Array(256)

export const isCompressedValue = (bytes: Uint8Array): boolean =>
  bytes[0] === MARK[0] && startsWith(bytes, MARK)

/**
 * Returns the compressed form, or `bytes` itself if compression does not pay. `decompressValue` restores either.
 * @throws RangeError if the bytes begin with the mark and exceed the size of a value.
 */
export function compressValue(bytes: Uint8Array): Uint8Array {
  // Left alone, such bytes would be read back as another value.
  if (isCompressedValue(bytes)) return compress(bytes)
  // Readers refuse to decompress more than the size of a value. Left alone, these bytes make the write fail instead.
  if (bytes.length > STORED_VALUE_BYTES_MAX) return bytes
  if (bytes.length < INPUT_BYTES_MIN || looksRandom(bytes)) return bytes
  const stored = compress(bytes)
  return stored.length <= bytes.length * RATIO_MAX ? stored : bytes
}

/**
 * Returns the original of a compressed value, and any other value unchanged.
 * @throws Error if the value is damaged, or if its original exceeds `bytesMax`.
 */
export function decompressValue(stored: Uint8Array, bytesMax: number = STORED_VALUE_BYTES_MAX): Uint8Array {
  if (!isCompressedValue(stored)) return stored
  const length = new DataView(stored.buffer, stored.byteOffset, stored.length).getUint32(MARK.length, true)
  checkLength(length, bytesMax)
  // With one byte to spare, Node needs no second chunk.
  const chunkSize = Math.max(length + 1, constants.Z_MIN_CHUNK)
  const bytes = brotliDecompressSync(stored.subarray(HEADER_BYTES), { chunkSize, maxOutputLength: length })
  if (bytes.length !== length)
    throw new Error(`a compressed value has ${bytes.length} bytes instead of ${length}`)
  // Node's chunk is longer than the value and may be part of its pool, so a codec that uses `bytes.buffer` would read other data.
  return ownedCopy(bytes)
}

function compress(bytes: Uint8Array): Uint8Array {
  checkLength(bytes.length, STORED_VALUE_BYTES_MAX)
  const stream = brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: QUALITY } })
  const stored = Buffer.allocUnsafe(HEADER_BYTES + stream.length)
  stored.set(MARK)
  stored.writeUInt32LE(bytes.length, MARK.length)
  stored.set(stream, HEADER_BYTES)
  return stored
}

function checkLength(length: number, bytesMax: number): void {
  if (length > bytesMax)
    throw new RangeError(`a value must be at most ${bytesMax} bytes before compression, got ${length}`)
}

/** Recognizes images, archives and encrypted data from a sample, in a small fraction of the time of an attempt to compress them. */
function looksRandom(bytes: Uint8Array): boolean {
  const distance = Math.floor(bytes.length / SAMPLE_RUNS)
  let distinct = 0
  isSampled.fill(0)
  for (let run = 0; run < SAMPLE_RUNS; run += 1)
    for (let at = 0; at < RUN_BYTES; at += 1) {
      const byte = bytes[run * distance + at] ?? 0
      distinct += 1 - (isSampled[byte] ?? 0)
      isSampled[byte] = 1
    }
  return distinct >= RANDOM_DISTINCT_MIN
}
