// Splits the rows of the state store into parts that take about as much space each.

/** How many bytes of a key count: rows whose keys begin with the same ones stay together. As many as the prefix has, and nine of the user's. */
const COUNTED_BYTES = 24

/** Returns about how many bytes the rows from one key (inclusive) to another (exclusive) take. */
export type MeasureRows = (from: Uint8Array, to: Uint8Array) => Promise<number>

export interface RowRange {
  readonly from: Uint8Array
  readonly to: Uint8Array
}

/** Returns ranges of at most `bytesMax` each, in order. Those without any bytes are left out. */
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

/** Returns a key half-way between two; null if they differ only in bytes that do not count. */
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
