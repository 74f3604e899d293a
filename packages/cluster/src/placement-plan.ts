// The input and output types of the replica placement planner.
import type { DirId, GroupId, MoveReason } from '@quorate/protocol'

/** The meta group leader's current view of the nodes. */
export interface PlacementViews {
  /** Whether the node has been silent for long enough to be replaced. */
  readonly isLost: (node: DirId) => boolean
  /** Whether the node was in contact recently, even if its disk is full. */
  readonly isReachable: (node: DirId) => boolean
  /** Whether the node was in contact recently, and its directory and disk are healthy. */
  readonly mayJoin: (node: DirId) => boolean
  /** Whether this replica is damaged and has to be rebuilt. */
  readonly isQuarantined: (group: GroupId, node: DirId) => boolean
  /** Whether this replica takes no entries, because its disk is nearly full. It is neither lost nor damaged, and it still votes. */
  readonly isDeclining: (group: GroupId, node: DirId) => boolean
  /** Whether this replica has declined entries for long enough to be replaced. */
  readonly hasDeclinedTooLong: (group: GroupId, node: DirId) => boolean
  /** Returns the node's last report; null if there is none. */
  readonly spaceOf: (node: DirId) => NodeSpace | null
}

export interface NodeSpace {
  readonly freeBytes: number
  readonly reserveBytes: number
  /** The bytes of entries in each of the node's replicas, at the time of `freeBytes`. */
  readonly sizes: ReadonlyMap<GroupId, number>
}

export interface PlannedMove {
  readonly group: GroupId
  /** All nodes that will host the group after the move. */
  readonly nodes: readonly DirId[]
  readonly why: Exclude<MoveReason, 'unknown'>
}

export interface PlacementPlan {
  readonly moves: readonly PlannedMove[]
  /** A short, human-readable reason why a needed move is blocked; null if nothing is blocked. */
  readonly waits: string | null
}
