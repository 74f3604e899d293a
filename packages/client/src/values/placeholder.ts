// The value that a key has while a client loads the real one. The version of this entry is the fencing token of the fill lease.
import { isPlaceholder, PLACEHOLDER_BYTES, PLACEHOLDER_MARK, type Value } from '@quorate/protocol'

/**
 * Stands in the place of a lease's end where a loaded value could not be kept: whoever misses the key loads for itself, and does not wait
 * for others. Clients that do not know this take it for a lease that is over.
 */
export const UNCACHEABLE = -1

/** Returns the placeholder of a fill lease that ends at `leaseUntil`, log time, ms. */
export function placeholder(leaseUntil: number): Value {
  const bytes = new Uint8Array(PLACEHOLDER_BYTES)
  bytes.set(PLACEHOLDER_MARK)
  new DataView(bytes.buffer).setFloat64(PLACEHOLDER_MARK.byteLength, leaseUntil)
  return { type: 'bytes', bytes }
}

/** Returns when the fill lease of a placeholder ends, log time, ms; null if the value is a user's. */
export function leaseUntilIn(value: Value): number | null {
  if (value.type !== 'bytes' || !isPlaceholder(value.bytes)) return null
  const { buffer, byteOffset } = value.bytes
  return new DataView(buffer, byteOffset).getFloat64(PLACEHOLDER_MARK.byteLength)
}
