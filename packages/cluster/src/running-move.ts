// Describes an open membership change: which nodes it copies to, how far the copies are, and why it runs. Nothing here depends on who
// started the change, so every leader of the meta group gives the same description (docs/internals/shards.md, "Members of a group").
//
// The map records a change's target, but neither its reason nor its new replicas. Recording them would need a new level, and the meta
// leader's memory would be lost with its leadership. Both are therefore derived, and a move's reason can change while it runs.
import {
  type ClusterPlan,
  type DirId,
  type MapChange,
  type MapGroup,
  META_GROUP,
  type MoveReason,
} from '@quorate/protocol'
import { joiningNodes } from './joining-nodes.ts'
import { sameMembers } from './members.ts'
import type { DraftNode, PlacementDraft } from './placement-draft.ts'
import type { PlacementViews } from './placement-plan.ts'
import { spreadPenalty } from './spread.ts'

/** What the leader of a group knows about its open membership change. */
export interface ChangeReport {
  /** The voters from before the change, until the change's last configuration is in the log. */
  readonly voters: readonly number[]
  /** The size of the group's entries. */
  readonly bytes: number
  /** The sum of the bytes that the target's members outside `voters` have received. */
  readonly copiedBytes: number
}

export interface RunningMove {
  /** The hosts after the change. */
  readonly nodes: readonly DirId[]
  readonly coming: readonly DirId[]
  readonly going: readonly DirId[]
  readonly progress: { readonly bytes: number; readonly copiedBytes: number } | null
}

/** `report` is null if the group's leader gave none. */
export function runningMove(group: MapGroup, change: MapChange, report: ChangeReport | null): RunningMove {
  const target = group.replicas.filter(({ incarnation }) => change.target.includes(incarnation))
  const going = group.replicas.filter((replica) => !target.includes(replica)).map(({ node }) => node)
  const isCopied = report !== null && sameMembers(report.voters, change.target)
  // The map alone may show an earlier newcomer as joining. Most changes add as many replicas as they remove.
  const coming =
    report === null || isCopied
      ? joiningNodes(group, change).slice(0, going.length || undefined)
      : target.filter(({ incarnation }) => !report.voters.includes(incarnation)).map(({ node }) => node)
  const bytes = (report?.bytes ?? 0) * coming.length
  return {
    nodes: target.map(({ node }) => node),
    coming,
    going,
    progress: report && { bytes, copiedBytes: isCopied ? bytes : Math.min(bytes, report.copiedBytes) },
  }
}

export interface ReasonInputs {
  /** The placement after all open changes. */
  readonly draft: PlacementDraft
  readonly plan: ClusterPlan
  readonly views: PlacementViews
  /** False if only drains move shards without an order. */
  readonly isAutomatic: boolean
}

/**
 * Returns the reason for which the planner would make this move, in the order of `planPlacement`. Returns `unknown` if it would not make
 * the move, because the order was withdrawn or the fault is over. `rebalance cancel` undoes only such moves and ordered ones.
 */
export function reasonOf(
  { group }: Pick<MapGroup, 'group'>,
  move: RunningMove,
  { draft, plan, views, isAutomatic }: ReasonInputs,
): MoveReason {
  if (sameMembers(plan.moves.findLast((order) => order.group === group)?.nodes ?? [], move.nodes))
    return 'ordered'
  const nodesOf = (dirIds: readonly DirId[]): DraftNode[] =>
    dirIds.flatMap((id) => draft.byDirId.get(id) ?? [])
  const [after, coming, going] = [nodesOf(move.nodes), nodesOf(move.coming), nodesOf(move.going)]
  const isDrain = going.some(({ isDrained }) => isDrained)
  if (!isAutomatic && group !== META_GROUP) return isDrain ? 'drain' : 'unknown'
  if (going.some(({ isLost }) => isLost)) return 'lost'
  if (going.some(({ dirId }) => views.isQuarantined(group, dirId))) return 'condemned'
  const before = [...after.filter((node) => !coming.includes(node)), ...going]
  if (after.length !== before.length) {
    const excess = ({ length }: readonly DraftNode[]): number => Math.abs(length - plan.copies)
    const isCorrection = group === META_GROUP || before.length % 2 === 0 || excess(after) < excess(before)
    return isCorrection ? 'copies' : 'unknown'
  }
  if (isDrain) return 'drain'
  if (going.some(({ dirId }) => views.isDeclining(group, dirId))) return 'full'
  // A new leader declares a node lost only after the other nodes have reported to it.
  const isSilent = going.some(({ isReachable }) => !isReachable)
  const gain = spreadPenalty(before, before.length) - spreadPenalty(after, after.length)
  if (gain > 0) return 'labels'
  // A balancing move leaves its donor with at least as many replicas as its receiver.
  if (gain === 0 && group !== META_GROUP && loadOf(going) >= loadOf(coming)) return 'balance'
  return isSilent ? 'lost' : 'unknown'
}

const loadOf = (nodes: readonly DraftNode[]): number => nodes.reduce((sum, { load }) => sum + load, 0)
