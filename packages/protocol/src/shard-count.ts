// The number of shards of a new cluster, and the least that they may be allowed to hold.
import { limits } from './limits.ts'

const SHARDS_DEFAULT = 8
const MIB = 1_048_576

/** Returns the number of shards if the operator names none: eight, or fewer if `maxBytes` has no room for so many. 0 = no limit. */
export function defaultShards(maxBytes: number): number {
  if (maxBytes === 0) return SHARDS_DEFAULT
  return Math.max(1, Math.min(SHARDS_DEFAULT, Math.floor(maxBytes / limits.shardBytesMin)))
}

/** Says in words why so many shards cannot share so few bytes; null if they can. */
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
