// Passes the result of a load to the other callers in this process that cannot read it from the cluster.
import { ownedCopy } from '@quorate/protocol'
import type { Codec } from '../values/codec.ts'
import { encodedBy } from '../values/value.ts'

/** Replays the result for one caller, given that caller's codec: throws the loader's error, or returns its value. */
export type SharedResult = (codec: Codec) => unknown

/**
 * Gives each caller a copy of its own, as a read from the cluster would. The value is encoded at once, because the loader's caller may
 * change it before another caller wakes up. A value that the codec cannot encode or decode has no copy, so all callers get that value.
 */
export function shareValue(value: unknown, loaderCodec: Codec): SharedResult {
  const bytes = typeof value === 'object' && value !== null ? tryEncode(value, loaderCodec) : null
  if (bytes === null) return () => value
  return (codec) => {
    try {
      return codec.decode(ownedCopy(bytes))
    } catch {
      return value
    }
  }
}

export const shareError =
  (error: unknown): SharedResult =>
  () => {
    throw error
  }

function tryEncode(value: object, codec: Codec): Uint8Array | null {
  try {
    // Copy the bytes, because a codec may return the value itself, or a buffer that it reuses.
    return ownedCopy(encodedBy(codec, value))
  } catch {
    return null
  }
}
