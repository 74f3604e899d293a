// Plans all membership changes that bring the shard map in line with the operators' plan (docs/internals/shards.md, "Replacing lost
// nodes").
//
// A quarantined replica is replaced on another node. If there is none, the group drops the replica and adds a new one on the same node.
import { type ClusterPlan, META_GROUP, type ShardMap } from '@quorate/protocol'
import { balanceNodes, spreadShards } from './plan-balance.ts'
import { addCopies, removeCopies, repairShards, replaceDeclining } from './plan-copies.ts'
import { drainNodes, planManualMoves, acceptManualMoves } from './plan-orders.ts'
import { PlacementDraft } from './placement-draft.ts'
import type { PlacementPlan, PlacementViews } from './placement-plan.ts'

/**
 * Returns the membership changes that make this map match the plan. They are ordered by purpose: repairs, replica counts, manual moves,
 * drains, declining replicas, spread by labels, load balance. Without `isAutomatic`, only manual moves and drains are planned.
 *
 * Every change preserves a live quorum. Planning again from the result yields no moves, unless the nodes, their free space or the manual
 * moves have changed.
 */
export function planPlacement(
  map: ShardMap,
  plan: ClusterPlan,
  views: PlacementViews,
  isAutomatic: boolean,
): PlacementPlan {
  const groups = map.groups.filter(({ group }) => group !== META_GROUP)
  const draft = new PlacementDraft(map, groups, plan, views)
  const outage = detectOutage(draft)
  if (outage !== null) return { moves: [], waits: outage }
  planRequiredMoves(draft, plan, views, isAutomatic)
  if (!isAutomatic) return { moves: draft.moves, waits: draft.waits }
  const { moves, version } = draft
  const silent = draft.allNodes.find(({ isReachable, load }) => !isReachable && load > 0)
  planRebalance(draft, plan)
  if (silent === undefined || version === draft.version) return { moves: draft.moves, waits: draft.waits }
  // Postpone rebalancing while a host is unreachable. It will soon either return or be declared lost, which would change the plan.
  return { moves, waits: draft.waits ?? `replicas will be rebalanced when ${silent.name} is reachable again` }
}

/**
 * Plans repairs, replica counts, manual moves, drains and replacements, and repeats until nothing changes. The loop terminates because each
 * move fixes a shard's members, brings their number closer to the plan, or removes a damaged, drained or declining replica, and a new
 * replica is none of these.
 */
function planRequiredMoves(
  draft: PlacementDraft,
  plan: ClusterPlan,
  views: PlacementViews,
  isAutomatic: boolean,
): void {
  let version: number
  do {
    version = draft.version
    draft.waits = null
    if (isAutomatic) repairShards(draft, plan.copies)
    const orders = acceptManualMoves(draft, plan)
    if (isAutomatic) {
      addCopies(draft, plan.copies)
      removeCopies(draft, plan.copies)
    }
    planManualMoves(draft, orders)
    drainNodes(draft)
    if (isAutomatic) replaceDeclining(draft, views)
  } while (version !== draft.version)
}

/**
 * Alternates spreading and balancing, because balancing may enable a better spread. The loop terminates because each round improves the
 * spread, or improves the balance without worsening the spread. A lack of space only rules moves out.
 */
function planRebalance(draft: PlacementDraft, plan: ClusterPlan): void {
  let version: number
  do {
    version = draft.version
    spreadShards(draft)
    balanceNodes(draft, plan.copies)
  } while (version !== draft.version)
}

/** Returns a message if more than a third of the hosts are lost, because a network failure is then more likely than node failures. */
function detectOutage({ allNodes }: PlacementDraft): string | null {
  const hosts = allNodes.filter(({ load }) => load > 0)
  // Exclude wiped nodes that have rejoined, because they are no evidence of a network partition.
  const lost = hosts.filter(({ isLost, isWiped }) => isLost && !isWiped).length
  return lost * 3 > hosts.length
    ? `${lost} of ${hosts.length} nodes are lost, which suggests a network failure, so none is replaced`
    : null
}
