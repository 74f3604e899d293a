// Plans all changes of members that lead from the shard map to the operators' plan (docs/internals/shards.md, "Replacing lost nodes").
import { type ClusterPlan, META_GROUP, type ShardMap } from '@quorate/protocol'
import { balanceNodes, spreadShards } from './plan-balance.ts'
import { addCopies, removeCopies, repairShards } from './plan-copies.ts'
import { drainNodes, planManualMoves, acceptManualMoves } from './plan-orders.ts'
import { PlacementDraft } from './placement-draft.ts'
import type { PlacementPlan, PlacementViews } from './placement-plan.ts'

/**
 * Returns all changes of members, in order, that lead from this map to one that fits the plan: repairs first, then copies, orders, drains, labels
 * and balance. Each leaves a live quorum. Where nodes and orders stay as they are, a plan for the result is empty. `isAutomatic` false: only
 * orders and drains are planned.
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
  planRequiredMoves(draft, plan, isAutomatic)
  if (!isAutomatic) return { moves: draft.moves, waits: draft.waits }
  const { moves, version } = draft
  const silent = draft.allNodes.find(({ isReachable, load }) => !isReachable && load > 0)
  planRebalance(draft, plan)
  if (silent === undefined || version === draft.version) return { moves: draft.moves, waits: draft.waits }
  // It may be back soon, or lost: then all of this would be another plan.
  return { moves, waits: draft.waits ?? `replicas will be rebalanced when ${silent.name} is reachable again` }
}

/** Plans what shards need, and what operators want, until nothing of it is left to do. */
function planRequiredMoves(draft: PlacementDraft, plan: ClusterPlan, isAutomatic: boolean): void {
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
  } while (version !== draft.version)
}

/** Balance may let labels be better still. Each round betters first the labels or then the balance, so that this ends. */
function planRebalance(draft: PlacementDraft, plan: ClusterPlan): void {
  let version: number
  do {
    version = draft.version
    spreadShards(draft)
    balanceNodes(draft, plan.copies)
  } while (version !== draft.version)
}

/** Tells that more than a third of the hosts are lost: then the fault is more likely a network's than the nodes'. */
function detectOutage({ allNodes }: PlacementDraft): string | null {
  const hosts = allNodes.filter(({ load }) => load > 0)
  // Where a node was wiped and is back, no network is cut.
  const lost = hosts.filter(({ isLost, isWiped }) => isLost && !isWiped).length
  return lost * 3 > hosts.length
    ? `${lost} of ${hosts.length} nodes are lost, which suggests a network failure, so none is replaced`
    : null
}
