import type { ClusterId, DirId, GroupId } from './identity.ts'

/** A node as the meta group knows it. */
export interface MapNode {
  readonly dirId: DirId
  /** The operator's name (`n1`); unique in the cluster. */
  readonly name: string
  /** `host:port` for peers. */
  readonly peerAddress: string
  /** `host:port` for clients. */
  readonly clientAddress: string
}

export interface MapReplica {
  readonly incarnation: number
  readonly node: DirId
}

/** An open change of a group's members (docs/internals/shards.md, "Members of a group"): at most one per group. */
export interface MapChange {
  /** Index in the meta log at which the change was accepted. */
  readonly id: number
  /** Incarnations that are to be the group's voters, ascending; its other replicas are removed. */
  readonly target: readonly number[]
  /** The change is to be undone; the group's own log decides whether that is still possible. */
  readonly cancelled: boolean
  /** Term of the group's leader that carries the change out, as it told the meta group; 0 before the first. */
  readonly term: number
}

export interface MapGroup {
  readonly group: GroupId
  /** All replicas; during a change those that come and those that go. */
  readonly replicas: readonly MapReplica[]
  /** Incarnations that the group began with, ascending: its first configuration. All others are added through its log. */
  readonly founders: readonly number[]
  readonly change: MapChange | null
  /** Index in the meta log at which the group's slots were founded: their first epoch. 0 for the meta group. */
  readonly foundedAt: number
}

/** The shard map. It only routes; each shard's own log decides on ownership (docs/internals/shards.md). */
export interface ShardMap {
  /** The cluster's random identity: 32 hex digits. */
  readonly clusterId: ClusterId
  /** Index in the meta log of the last change; 0 before the cluster is formed. */
  readonly epoch: number
  /** Every member, with its name and addresses. */
  readonly nodes: readonly MapNode[]
  /** All incarnations below this one are minted. A minted incarnation that is in no group was removed, for ever. */
  readonly nextIncarnation: number
  /** Nodes that get no replica any more, and are removed as soon as they have none. */
  readonly leaving: readonly DirId[]
  /** Removed directories, oldest first: they never come back. At the limit the oldest are forgotten. */
  readonly removed: readonly DirId[]
  /** Ascending by group; the meta group first. */
  readonly groups: readonly MapGroup[]
  /** The bytes that the entries of all shards together may take, as shards count them, evenly split; 0 = no limit. */
  readonly bytesMax: number
  /** 16,384 group ids, one per slot; 0 = unassigned. */
  readonly slots: Uint32Array
}
