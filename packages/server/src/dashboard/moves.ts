// Describes the moves of replicas and slots for the dashboard, from the view that `quorate rebalance status` prints.
import type { MoveView } from '@quorate/client'
import type { MoveOverview, ReplicaMovesOverview, SlotMovesOverview } from '@quorate/dashboard'
import { type ClusterInfo, movesOf, sum } from '@quorate/inspection'

/** Returns null if no replica is left to move, or if the plan cannot be read. */
export function replicaMovesOf({ view }: ClusterInfo): ReplicaMovesOverview | null {
  if (typeof view === 'string') return null
  const { underWay, next, waits } = view
  if (underWay.length + next.length === 0 && waits === null) return null
  const running = underWay.map((move) => {
    const { group, coming, going, why, cancelled = false } = move
    return { shard: group, coming, going, why, ...progressOf(move, cancelled) }
  })
  return { running, planned: next.length, waits }
}

/** Returns null if no slots are left to move. Without the plan, the nodes' own reports name the running moves. */
export function slotMovesOf({ nodes, view }: ClusterInfo): SlotMovesOverview | null {
  const plan = typeof view === 'string' ? undefined : view.slots
  const moves = (plan?.underWay ?? movesOf(nodes)).filter(({ left }) => left > 0)
  const left = plan?.left ?? sum(moves.map((move) => move.left))
  if (left === 0) return null
  return {
    left,
    done: plan?.done ?? null,
    moves: moves.map(({ from, to, back, ...sizes }) => ({ from, to, ...progressOf(sizes, back) })),
    waits: plan?.waits ?? null,
  }
}

function progressOf(
  { bytes = 0, copiedBytes = 0 }: Pick<MoveView, 'bytes' | 'copiedBytes'> & object,
  isRollingBack: boolean,
): MoveOverview {
  return { isRollingBack, copy: bytes === 0 || isRollingBack ? null : { bytes, copiedBytes } }
}
