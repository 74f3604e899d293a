// Splits a key range of the state store into subranges of roughly equal size on disk.

/**
 * Split points use only this many leading bytes of a key: the fixed prefix plus nine bytes of the user key. Rows that agree in these bytes
 * are never separated.
 */
const COUNTED_BYTES = 24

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

/** Returns the midpoint of two keys, or null if no key of `COUNTED_BYTES` bytes lies between them. */
function keyBetween(from: Uint8Array, to: Uint8Array): Uint8Array | null {
  const [low, high] = [numberOf(from), numberOf(to)]
  if (high - low < 2n) return null
  return Buffer.from(((low + high) / 2n).toString(16).padStart(2 * COUNTED_BYTES, '0'), 'hex')
}

function numberOf(key: Uint8Array): bigint {
  const counted = Buffer.alloc(COUNTED_BYTES)
  counted.set(key.subarray(0, COUNTED_BYTES))
  return BigInt(`0x${counted.toString('hex')}`)
}
