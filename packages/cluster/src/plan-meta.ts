// Plans which nodes host the meta group: three, or five once the cluster has five machines (docs/internals/shards.md, "Placement of replicas").
import { type ClusterPlan, type DirId, META_GROUP, type ShardMap } from '@quorate/protocol'
import { desiredMetaReplicas } from './change-members.ts'
import { spreadShards } from './plan-balance.ts'
import { addCopies, removeCopies, repairShards } from './plan-copies.ts'
import { drainNodes } from './plan-orders.ts'
import type { PlacementViews } from './placement-plan.ts'
import { PlacementDraft } from './placement-draft.ts'

/**
 * Returns the nodes to which the meta group should be assigned now; null if it need not change, or has to wait. It is repaired, emptied and
 * spread as shards are, but while a plan is paused only nodes that leave the cluster go.
 */
export function planMetaMembers(map: ShardMap, plan: ClusterPlan, views: PlacementViews): DirId[] | null {
  const group = map.groups.find((one) => one.group === META_GROUP)
  if (group === undefined || group.change !== null) return null
  const draft = new PlacementDraft(map, [group], plan, views)
  const hosts = draft.allNodes.filter(({ mayHost }) => mayHost)
  // An older node counts only nodes. As the next leader it would add the members again that this one removes.
  const machines = views.spreadOverMachines ? new Set(hosts.map(({ machine }) => machine)).size : hosts.length
  const copies = desiredMetaReplicas(hosts.length, machines)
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
 * Removes nodes that leave the cluster, also if nobody can take their place: they are in no map any more once they host nothing. Returns
 * false if one has to stay for now. Then nothing else can change, as the meta group accepts no change to members that leave.
 */
function removeLeaving(draft: PlacementDraft, leaving: readonly DirId[], copies: number): boolean {
  return draft.shards.every((meta) => {
    const staying = meta.members.filter(({ dirId }) => !leaving.includes(dirId))
    if (staying.length === meta.members.length) return true
    // Without those that leave, the lost ones may be too many to stay.
    return [staying, staying.filter(({ isReachable }) => isReachable)].some((kept) => {
      const nodes = [...kept, ...draft.pickNewMembers(meta, kept, copies - kept.length)]
      return nodes.length > 0 && draft.move(meta, nodes, 'drain')
    })
  })
}
