// Chooses the nodes of a shard that is to be opened, by the rules for those that are there.
import { type ClusterPlan, type DirId, META_GROUP, type ShardMap } from '@quorate/protocol'
import { PlacementDraft } from '../placement-draft.ts'
import type { PlacementViews } from '../placement-plan.ts'
import { oddAtMost } from '../plan-copies.ts'

/**
 * Returns as many nodes as the shard gets copies; null while one of them could not take it. A shard that began with fewer would not bear the
 * loss of one. Nodes that are only to be emptied count, as they keep the copies of other shards until there is room elsewhere.
 */
export function placeShard(map: ShardMap, plan: ClusterPlan, views: PlacementViews): DirId[] | null {
  const groups = map.groups.filter(({ group }) => group !== META_GROUP)
  const draft = new PlacementDraft(map, groups, plan, views)
  const hosts = draft.allNodes.filter(({ isWiped, isLost }) => !isWiped && !isLost).length
  // Two copies are better than one: with one alone, the loss of a disk would be the loss of the data.
  const copies = hosts === 2 ? Math.min(plan.copies, 2) : oddAtMost(Math.min(plan.copies, hosts))
  const id = (map.groups.at(-1)?.group ?? META_GROUP) + 1
  const nodes = draft.pickNewMembers({ id, members: [] }, [], copies)
  return copies > 0 && nodes.length === copies ? nodes.map(({ dirId }) => dirId) : null
}
