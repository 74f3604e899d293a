// Decides whether a replica was removed from its group for good (docs/internals/shards.md, "Identity").
import type { MapGroup, ShardMap } from '@quorate/protocol'

/**
 * Returns true if the map was made after the incarnation was minted, and no longer has it in the group. That holds for any map, however
 * old: the meta group drops an incarnation only after its group's log has excluded it, and never takes it back.
 */
export function isReplicaRemoved(map: ShardMap, group: MapGroup | undefined, incarnation: number): boolean {
  if (incarnation >= map.nextIncarnation) return false
  return group?.replicas.every((one) => one.incarnation !== incarnation) ?? true
}
