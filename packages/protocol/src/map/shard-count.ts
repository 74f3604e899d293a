// The default shard count of a new cluster, the minimum size limit for a given shard count, and a shard's quota.
import { limits } from '../limits.ts'

const SHARDS_DEFAULT = 8
const MIB = 1_048_576

/** Returns the default number of shards: eight, or fewer if `maxBytes` is too small for eight. A `maxBytes` of 0 means no limit. */
export function defaultShards(maxBytes: number): number {
  if (maxBytes === 0) return SHARDS_DEFAULT
  return Math.max(1, Math.min(SHARDS_DEFAULT, Math.floor(maxBytes / limits.shardBytesMin)))
}

/** Returns an error message if `maxBytes` is too small for this many shards, or null if it is sufficient. */
export function validateMaxBytes(
  maxBytes: number,
  shards: number,
  shardBytesMin: number = limits.shardBytesMin,
): string | null {
  if (maxBytes === 0 || maxBytes >= shards * shardBytesMin) return null
  const requirement = `${shards} ${shards === 1 ? 'shard needs' : 'shards need'} a size limit of at least ${(shards * shardBytesMin) / MIB} MiB`
  const maxShards = Math.floor(maxBytes / shardBytesMin)
  return `${requirement}, got ${maxBytes} bytes${maxShards === 0 ? '' : `; raise the limit or reduce the number of shards to ${maxShards}`}`
}

/** Returns the quota of `bytesMax` for a shard that owns `slots` slots. */
export const quotaOf = (bytesMax: number, slots: number, shardBytesMin: number): number =>
  // Below `shardBytesMin`, the largest write would never fit, no matter how much was evicted.
  Math.max(1, shardBytesMin, Math.floor((bytesMax * slots) / limits.slots))

/** Fraction of a shard's quota that entries with `evict: false` may use, so that there is always something to evict. */
export const PINNED_FRACTION = 0.1
