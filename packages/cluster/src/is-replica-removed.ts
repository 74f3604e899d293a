// Decides whether a replica was removed from its group for good (docs/internals/shards.md, "Identity").
import type { MapGroup, ShardMap } from '@quorate/protocol'

/**
 * Returns true if the map was made after the replica's id (`incarnation`) was issued, but does not list that id in the group. Even an
 * outdated map is proof, because the meta group drops a replica only after the group's log has removed it, and never restores it.
 */
export function isReplicaRemoved(map: ShardMap, group: MapGroup | undefined, incarnation: number): boolean {
  if (incarnation >= map.nextIncarnation) return false
  return group?.replicas.every((one) => one.incarnation !== incarnation) ?? true
}
