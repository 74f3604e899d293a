// Computes a shard's quota of the cluster's size limit (docs/internals/time.md, "Eviction").
import { limits } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'

/**
 * Returns the shard's size limit, or 0 for none. Until slots may move, all shards have the same limit. After that it is proportional to the
 * slots owned according to the shard's log. The map can lag by a second, so using it would evict entries that have just arrived.
 */
export function byteLimitOf(
  { map, settings, slotsMayMove }: Pick<ReplicaHost, 'map' | 'settings' | 'slotsMayMove'>,
  { stats }: Pick<ShardState, 'stats'>,
): number {
  if (map.bytesMax === 0 || !slotsMayMove()) return map.shardBytesMax
  return quotaOf(map.bytesMax, stats.slots, settings.shardBytesMin)
}

/** Returns the quota of the cluster's size limit for this number of slots. */
export const quotaOf = (bytesMax: number, slots: number, shardBytesMin: number): number =>
  // Below `shardBytesMin`, the largest section would never fit, however much is evicted.
  Math.max(1, shardBytesMin, Math.floor((bytesMax * slots) / limits.slots))
