// What a plan of who hosts what is made of, and what it looks like.
import type { DirId, GroupId, MoveReason } from '@quorate/protocol'

/** What the leader of the meta group knows of the nodes now. */
export interface PlacementViews {
  /** Returns true if the node has been silent for so long that others take its place. */
  readonly isLost: (node: DirId) => boolean
  /** Returns true if the node was heard lately, also with a full disk. */
  readonly isReachable: (node: DirId) => boolean
  /** Returns true if the node was heard lately, and its directory and disk are sound. */
  readonly mayJoin: (node: DirId) => boolean
  /** Returns true if this replica is damaged and must be made anew. */
  readonly isQuarantined: (group: GroupId, node: DirId) => boolean
  /**
   * Whether copies may move because two of a shard are on one machine by its address. False while a node is heard whose version knows only
   * labels: it may lead next, and would move them back for an even load.
   */
  readonly spreadOverMachines: boolean
}

export interface PlannedMove {
  readonly group: GroupId
  /** All nodes that shall host the group. */
  readonly nodes: readonly DirId[]
  readonly why: Exclude<MoveReason, 'unknown'>
}

export interface PlacementPlan {
  readonly moves: readonly PlannedMove[]
  /** Why something that should move does not: a short sentence for people; null if nothing is in the way. */
  readonly waits: string | null
}
