// Finds the slot moves in progress in the nodes' reports.
import type { SlotMoveStatus } from '@quorate/node'
import { leadsMeta, type ListedNode } from './cluster-status.ts'

export interface MovingSlots {
  readonly moves: readonly SlotMoveStatus[]
  /** Slots still to move. Like `done`, null if the cluster plan cannot be read. */
  readonly left: number | null
  readonly done: number | null
}

/** Prefers the report of the meta group's leader, because it learns about moves before the other nodes. */
export function movesOf(nodes: readonly ListedNode[]): readonly SlotMoveStatus[] {
  const reporting = nodes.flatMap((node) => ('slotMoves' in node && node.slotMoves ? [node] : []))
  return (reporting.find(leadsMeta) ?? reporting[0])?.slotMoves ?? []
}
