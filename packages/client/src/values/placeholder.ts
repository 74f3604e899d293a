// The value that a key has while a client loads the real one. The version of this entry is the fencing token of the fill lease.
import { isPlaceholder, PLACEHOLDER_BYTES, PLACEHOLDER_MARK, type Value } from '@quorate/protocol'

/**
 * A special lease expiry time, which marks a key whose loaded value could not be stored. A caller that finds it runs its own loader without
 * waiting for others.
 */
export const UNCACHEABLE = -1

/** Returns the placeholder of a fill lease that expires at `leaseUntil`, in ms on the log clock. */
export function placeholder(leaseUntil: number): Value {
  const bytes = new Uint8Array(PLACEHOLDER_BYTES)
  bytes.set(PLACEHOLDER_MARK)
  new DataView(bytes.buffer).setFloat64(PLACEHOLDER_MARK.byteLength, leaseUntil)
  return { type: 'bytes', bytes }
}

/** Returns when a placeholder's fill lease expires, in ms on the log clock; null if the value is not a placeholder. */
export function leaseUntilIn(value: Value): number | null {
  if (value.type !== 'bytes' || !isPlaceholder(value.bytes)) return null
  const { buffer, byteOffset } = value.bytes
  return new DataView(buffer, byteOffset).getFloat64(PLACEHOLDER_MARK.byteLength)
}
