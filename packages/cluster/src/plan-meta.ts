// Plans which nodes host the meta group: three, or five once the cluster has five machines (docs/internals/shards.md, "Placement of replicas").
//
// A node without shards can be removed: it leaves the meta group, ahead of other changes there, and then the map. The map remembers the
// last 1,024 removed nodes. If one calls again, it gets `REMOVED` and halts, leaving its data to the operator.
//
// A node with a damaged directory is not asked to join the meta group, because it would never answer.
import { type ClusterPlan, type DirId, META_GROUP, type ShardMap } from '@quorate/protocol'
import { desiredMetaReplicas } from './change-members.ts'
import { spreadShards } from './plan-balance.ts'
import { addCopies, removeCopies, repairShards } from './plan-copies.ts'
import { drainNodes } from './plan-orders.ts'
import type { PlacementViews } from './placement-plan.ts'
import { PlacementDraft } from './placement-draft.ts'

/**
 * Returns the nodes that should now host the meta group; null if no change is needed or possible yet. The meta group is repaired, drained
 * and spread like a shard. While the plan is paused, only nodes that are leaving the cluster are removed.
 */
export function planMetaMembers(map: ShardMap, plan: ClusterPlan, views: PlacementViews): DirId[] | null {
  const group = map.groups.find((one) => one.group === META_GROUP)
  if (group === undefined || group.change !== null) return null
  const draft = new PlacementDraft(map, [group], plan, views)
  const hosts = draft.allNodes.filter(({ mayHost }) => mayHost)
  const copies = desiredMetaReplicas(hosts.length, new Set(hosts.map(({ machine }) => machine)).size)
  const nobodyLeaves = removeLeaving(draft, map.leaving, copies)
  if (nobodyLeaves && !plan.paused) {
    repairShards(draft, copies)
    addCopies(draft, copies)
    removeCopies(draft, copies)
    drainNodes(draft)
    if (draft.shards.every(({ members }) => members.every(({ isReachable }) => isReachable)))
      spreadShards(draft)
  }
  const [first] = draft.moves
  return first === undefined ? null : [...first.nodes]
}

/**
 * Returns a drained member of the meta group whose place no other node can take now, or null. If the cluster has no further node, the
 * member is not stuck: it stays until `node remove`, which needs no replacement.
 */
export function stuckMetaMember(map: ShardMap, plan: ClusterPlan, views: PlacementViews): DirId | null {
  const group = map.groups.find((one) => one.group === META_GROUP)
  const drained = group?.replicas.find(({ node }) => plan.drained.includes(node))
  if (drained === undefined || group?.change !== null || plan.paused) return null
  const taken = [...plan.drained, ...map.leaving, ...group.replicas.map(({ node }) => node)]
  if (map.nodes.every(({ dirId }) => taken.includes(dirId))) return null
  return planMetaMembers(map, plan, views) === null ? drained.node : null
}

/**
 * Removes members that are leaving the cluster, even without a replacement, so that they can be dropped from the map. Returns false if such
 * a member has to stay for now. No other change is possible then, because the meta group refuses any assignment that includes a leaving
 * node.
 */
function removeLeaving(draft: PlacementDraft, leaving: readonly DirId[], copies: number): boolean {
  return draft.shards.every((meta) => {
    const staying = meta.members.filter(({ dirId }) => !leaving.includes(dirId))
    if (staying.length === meta.members.length) return true
    // Without the leaving members, the rest may lack a live quorum. In that case, drop the unreachable members too.
    return [staying, staying.filter(({ isReachable }) => isReachable)].some((kept) => {
      const nodes = [...kept, ...draft.pickNewMembers(meta, kept, copies - kept.length)]
      return nodes.length > 0 && draft.move(meta, nodes, 'drain')
    })
  })
}
