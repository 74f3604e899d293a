// How much of the cluster's limit of bytes a shard has (docs/internals/time.md, "Eviction").
import { limits } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'

/**
 * Returns the bytes that the shard's entries may take; 0 = no limit. While no slot can move, all shards have the same. Later each has its
 * part for each slot that it owns by its own log, as the map is up to a second late: a shard would evict what has just arrived.
 */
export function byteLimitOf(
  { map, settings, slotsMayMove }: Pick<ReplicaHost, 'map' | 'settings' | 'slotsMayMove'>,
  { stats }: Pick<ShardState, 'stats'>,
): number {
  if (map.bytesMax === 0 || !slotsMayMove()) return map.shardBytesMax
  return quotaOf(map.bytesMax, stats.slots, settings.shardBytesMin)
}

/** Returns the part that slots have of what the cluster keeps. */
export const quotaOf = (bytesMax: number, slots: number, shardBytesMin: number): number =>
  // With less the largest section would find no room, however much is evicted.
  Math.max(1, shardBytesMin, Math.floor((bytesMax * slots) / limits.slots))
