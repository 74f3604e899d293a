// The one size that the page and `quorate status` show for the whole cache.
import type { CacheTotals } from './cache-counts.ts'

/** A cluster whose clients use only databases still has a few internal keys outside them. */
const IN_USE_FRACTION = 0.01

/** Adds up all entries, and the limits in use. Each Redis database from 16 to 31 has a limit beside that of the other keys. */
export function totalSize({
  bytes,
  maxBytes,
  databases,
}: Pick<CacheTotals, 'bytes' | 'maxBytes' | 'databases'>): Pick<CacheTotals, 'bytes' | 'maxBytes'> {
  const hasOtherKeys = databases.length === 0 || bytes >= IN_USE_FRACTION * maxBytes
  return {
    bytes: databases.reduce((sum, one) => sum + one.bytes, bytes),
    maxBytes: databases.reduce((sum, one) => sum + one.bytesMax, hasOtherKeys ? maxBytes : 0),
  }
}
