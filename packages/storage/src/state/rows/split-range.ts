// Splits a key range of the state store into subranges of roughly equal size on disk.

/**
 * The length of the longest split point, which is above that of any row's key. Shorter ones could not separate the pages of a collection,
 * or the keys of a Redis database, which share a long prefix.
 */
const SPLIT_BYTES_MAX = 1_088

/** Returns the approximate size of the rows from `from` (inclusive) to `to` (exclusive). */
export type MeasureRows = (from: Uint8Array, to: Uint8Array) => Promise<number>

export interface RowRange {
  readonly from: Uint8Array
  readonly to: Uint8Array
}

/** Splits a range into subranges of at most `bytesMax` each, in key order. Empty subranges are omitted. */
export async function splitRange(
  { from, to }: RowRange,
  bytesMax: number,
  measure: MeasureRows,
): Promise<RowRange[]> {
  const bytes = await measure(from, to)
  if (bytes === 0) return []
  const middle = keyBetween(from, to)
  if (bytes <= bytesMax || middle === null) return [{ from, to }]
  const lower = await splitRange({ from, to: middle }, bytesMax, measure)
  return [...lower, ...(await splitRange({ from: middle, to }, bytesMax, measure))]
}

/** Returns the midpoint of two keys, or null if no key of `SPLIT_BYTES_MAX` bytes lies between them. */
function keyBetween(from: Uint8Array, to: Uint8Array): Uint8Array | null {
  const length = Math.min(SPLIT_BYTES_MAX, Math.max(from.length, to.length) + 1)
  const [low, high] = [numberOf(from, length), numberOf(to, length)]
  if (high - low < 2n) return null
  const middle = Buffer.from(((low + high) / 2n).toString(16).padStart(2 * length, '0'), 'hex')
  // Without its final zeros, a split point grows by a bit with each split, and not by a byte.
  return middle.subarray(0, middle.findLastIndex((byte) => byte !== 0) + 1)
}

function numberOf(key: Uint8Array, length: number): bigint {
  const counted = Buffer.alloc(length)
  counted.set(key.subarray(0, length))
  return BigInt(`0x${counted.toString('hex')}`)
}
