// Plans the changes that operators have requested: manual moves and node drains.
import {
  type ClusterPlan,
  type GroupId,
  hasCurrentMajority,
  limits,
  type RequestedMove,
} from '@quorate/protocol'
import {
  withoutPredecessorsOf,
  type PlacementDraft,
  type DraftShard,
  type DraftNode,
  stateOf,
} from './placement-draft.ts'

export interface ManualMove {
  readonly shard: DraftShard
  readonly targets: readonly DraftNode[]
}

/**
 * Returns the manual moves that are complete or feasible, and marks their shards as fixed so that no other rule undoes them. If a shard has
 * several manual moves, the last wins.
 */
export function acceptManualMoves(draft: PlacementDraft, { moves }: ClusterPlan): ManualMove[] {
  const last = new Map<GroupId, RequestedMove>(moves.map((move) => [move.group, move]))
  const shards = new Map(draft.shards.map((shard) => [shard.id, shard]))
  const orders: ManualMove[] = []
  for (const move of moves) {
    const shard = shards.get(move.group)
    if (shard === undefined || shard.isFixed || last.get(move.group) !== move) continue
    const targets = move.nodes.flatMap((dirId) => draft.byDirId.get(dirId) ?? [])
    const isKnown = targets.length === move.nodes.length && new Set(targets).size === targets.length
    if (!isKnown || targets.length === 0 || targets.length > limits.configurationReplicas / 2) continue
    const blocker = findBlocker(draft, shard, targets)
    if (blocker === null) {
      shard.isFixed = true
      orders.push({ shard, targets })
    } else draft.noteBlocker(`shard ${shard.id} cannot be moved as requested: ${blocker}`)
  }
  return orders
}

function findBlocker(draft: PlacementDraft, shard: DraftShard, targets: readonly DraftNode[]): string | null {
  const ineligible = targets.find(
    (node) => !node.mayHost || node.isLost || (!node.mayJoin && !shard.members.includes(node)),
  )
  if (ineligible !== undefined)
    return ineligible.isDrained
      ? `${ineligible.name} is being drained`
      : `${ineligible.name} cannot accept a replica now`
  if (!draft.hasQuorum(shard) || !draft.hasQuorum(shard, targets)) return 'it has no quorum'
  const states = targets.map((node) => stateOf(shard, node))
  const full = targets[states.indexOf('declining')]
  return full === undefined || hasCurrentMajority(states) ? null : `the disk of ${full.name} is full`
}

export function planManualMoves(draft: PlacementDraft, orders: readonly ManualMove[]): void {
  for (const { shard, targets } of orders)
    if (targets.length !== shard.members.length || targets.some((node) => !shard.members.includes(node)))
      draft.move(shard, targets, 'ordered')
}

/** Moves replicas off drained nodes. A replica that no other node can take stays, because under-replication would be worse. */
export function drainNodes(draft: PlacementDraft): void {
  for (const shard of draft.shards) {
    const leaving = shard.members.filter(({ isDrained }) => isDrained)
    if (shard.isFixed || leaving.length === 0) continue
    const staying = shard.members.filter(({ isDrained }) => !isDrained)
    const joining = draft.pickNewMembers(shard, staying, leaving.length)
    // Replace unreachable nodes first, by keeping the reachable nodes in `rest`.
    const reachableFirst = leaving.toSorted(
      (one, other) => Number(other.isReachable) - Number(one.isReachable),
    )
    const rest = withoutPredecessorsOf(reachableFirst, joining).slice(0, leaving.length - joining.length)
    if (joining.length > 0 && !draft.move(shard, [...staying, ...joining, ...rest], 'drain'))
      draft.noteBlocker(`${leaving[0]?.name} cannot be drained: shard ${shard.id} has no quorum`)
    const [left] = rest
    if (left !== undefined)
      draft.noteBlocker(`${left.name} cannot be drained: shard ${shard.id} needs another node`)
  }
}
