// Finds the nodes to which the planner leaves out moves, and says why.
//
// The real plan is compared with the plan for a cluster whose nodes are all ready and have space, so no rule of the planner is repeated.
import { type ClusterPlan, type DirId, META_GROUP, type NodeView, type ShardMap } from '@quorate/protocol'
import { type DraftNode, PlacementDraft } from './placement-draft.ts'
import type { PlacementPlan, PlacementViews } from './placement-plan.ts'
import { planPlacement } from './plan-placement.ts'

type SkipReason = NonNullable<NodeView['skipped']>

/** `placement` is the result of `planPlacement` with automatic moves. Drained nodes are left out on purpose, and do not count. */
export function skippedNodes(
  map: ShardMap,
  plan: ClusterPlan,
  views: PlacementViews,
  placement: PlacementPlan,
  stateOf: (node: DirId) => NodeView['state'],
): Map<DirId, SkipReason> {
  const real = outcomeOf(map, plan, views, placement)
  const { allNodes, shards, budget, receivers } = real.draft
  const skipped = new Map<DirId, SkipReason>()
  const staysSingle = plan.copies > 1 && shards.some(({ members }) => members.length === 1)
  if (staysSingle && placement.moves.length === 0 && placement.waits === null)
    for (const { dirId, load } of receivers) if (load === 0) skipped.set(dirId, { why: 'too-few-nodes' })

  const [largest] = shards.toSorted((one, other) => budget.sizeOf(other.id) - budget.sizeOf(one.id))
  if (largest === undefined) return skipped
  const limited = allNodes.filter(
    (node) => node.mayHost && (!node.mayJoin || real.draft.lacksSpace(largest, node)),
  )
  // A healthy cluster does not pay for a second plan.
  if (limited.length === 0) return skipped

  const ideal = outcomeOf(map, plan, views, planPlacement(map, plan, withoutLimits(views, limited), true))
  for (const node of limited) {
    const { dirId } = node
    if ((ideal.arrivals.get(dirId) ?? 0) <= (real.arrivals.get(dirId) ?? 0)) continue
    const reason = reasonOf(node, stateOf(dirId), ideal.draft)
    if (reason !== null) skipped.set(dirId, reason)
  }
  return skipped
}

interface Outcome {
  /** The placement before the moves. Only its budget includes them. */
  readonly draft: PlacementDraft
  /** How many replicas each node receives. */
  readonly arrivals: ReadonlyMap<DirId, number>
}

function outcomeOf(
  map: ShardMap,
  plan: ClusterPlan,
  views: PlacementViews,
  { moves }: PlacementPlan,
): Outcome {
  const draft = new PlacementDraft(
    map,
    map.groups.filter(({ group }) => group !== META_GROUP),
    plan,
    views,
  )
  const targets = new Map(moves.map(({ group, nodes }) => [group, nodes]))
  const arrivals = new Map<DirId, number>()
  for (const { id, members } of draft.shards)
    for (const node of targets.get(id) ?? []) {
      if (members.some(({ dirId }) => dirId === node)) continue
      draft.budget.allocate(id, node)
      arrivals.set(node, (arrivals.get(node) ?? 0) + 1)
    }
  return { draft, arrivals }
}

/** Returns views in which the nodes are ready and have space. A lost host stays lost, because its replicas need other nodes. */
function withoutLimits(views: PlacementViews, nodes: readonly DraftNode[]): PlacementViews {
  const ready = new Set(nodes.filter(({ isLost, load }) => !isLost || load === 0).map(({ dirId }) => dirId))
  return {
    ...views,
    isLost: (node) => !ready.has(node) && views.isLost(node),
    isReachable: (node) => ready.has(node) || views.isReachable(node),
    mayJoin: (node) => ready.has(node) || views.mayJoin(node),
    spaceOf: (node) => {
      const space = views.spaceOf(node)
      return space === null ? null : { ...space, freeBytes: Infinity }
    },
  }
}

/** Returns null if the node could take its share, so that the moves depend on another node. */
function reasonOf(node: DraftNode, state: NodeView['state'], { budget }: PlacementDraft): SkipReason | null {
  if (!node.isReachable) return { why: 'unreachable' }
  if (state === 'unfit') return { why: 'unfit' }
  const shortage = budget.shortageOf(node.dirId)
  if (shortage !== null || state === 'full') return { why: 'space', ...shortage }
  return node.mayJoin ? null : { why: 'not-ready' }
}
