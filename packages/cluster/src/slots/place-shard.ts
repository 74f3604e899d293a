// Chooses the nodes for a new shard, by the same rules as for existing shards.
import { type ClusterPlan, type DirId, META_GROUP, type ShardMap } from '@quorate/protocol'
import { PlacementDraft } from '../placement-draft.ts'
import type { PlacementViews } from '../placement-plan.ts'
import { oddAtMost } from '../plan-copies.ts'

/**
 * Returns one node for each replica of the new shard. Returns null while too few nodes can accept a replica, because an under-replicated
 * shard could not tolerate a failure.
 *
 * The replica count takes drained nodes into account, because they keep other shards' replicas until those can move.
 */
export function placeShard(map: ShardMap, plan: ClusterPlan, views: PlacementViews): DirId[] | null {
  const groups = map.groups.filter(({ group }) => group !== META_GROUP)
  const draft = new PlacementDraft(map, groups, plan, views)
  const hosts = draft.allNodes.filter(({ isWiped, isLost }) => !isWiped && !isLost).length
  // Use two replicas on two hosts despite the even size, because with a single replica, losing a disk would lose the data.
  const copies = hosts === 2 ? Math.min(plan.copies, 2) : oddAtMost(Math.min(plan.copies, hosts))
  const id = (map.groups.at(-1)?.group ?? META_GROUP) + 1
  const nodes = draft.pickNewMembers({ id, members: [] }, [], copies)
  return copies > 0 && nodes.length === copies ? nodes.map(({ dirId }) => dirId) : null
}
