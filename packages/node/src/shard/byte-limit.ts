// Computes a shard's quota of the cluster's size limit (docs/internals/eviction.md).
import { quotaOf } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'

/**
 * Returns the size limit in bytes for the shard's entries, or 0 for no limit. The limit is proportional to the shard's number of
 * slots.
 *
 * That number comes from the shard's own log, because the map can lag by a second and would cause newly arrived entries to be evicted.
 */
export function byteLimitOf(
  { map, settings }: Pick<ReplicaHost, 'map' | 'settings'>,
  { stats }: Pick<ShardState, 'stats'>,
): number {
  return map.bytesMax === 0 ? 0 : quotaOf(map.bytesMax, stats.slots, settings.shardBytesMin)
}
