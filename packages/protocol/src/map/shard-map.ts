import type { ClusterId, DirId, GroupId } from '../identity.ts'

/** The meta group's record of a node. */
export interface MapNode {
  readonly dirId: DirId
  /** The name that the operator gave the node (`n1`); unique in the cluster. */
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

/** A membership change in progress (docs/internals/shards.md, "Members of a group"). A group has at most one at a time. */
export interface MapChange {
  /** Index in the meta log at which the change was accepted. */
  readonly id: number
  /** The incarnations of the group's future voters, in ascending order. All other replicas will be removed. */
  readonly target: readonly number[]
  /** True if cancellation was requested. The group's own log decides whether the change can still be undone. */
  readonly cancelled: boolean
  /** The term of the leader that executes the change, as reported to the meta group; 0 until a leader has reported. */
  readonly term: number
}

export interface MapGroup {
  readonly group: GroupId
  /** All replicas. During a change, this includes both joining and leaving replicas. */
  readonly replicas: readonly MapReplica[]
  /** The incarnations in the group's bootstrap configuration, in ascending order. Later members are added through its log. */
  readonly founders: readonly number[]
  readonly change: MapChange | null
  /** The meta log index at which the group got its initial slots, which is also their first epoch. 0 for the meta group. */
  readonly foundedAt: number
}

/** The shard map. It is only used for routing; each shard's own log decides slot ownership (docs/internals/shards.md). */
export interface ShardMap {
  /** The cluster's random identity: 32 hex digits. */
  readonly clusterId: ClusterId
  /** Index in the meta log of the last change; 0 before the cluster is formed. */
  readonly epoch: number
  /** Every member, with its name and addresses. */
  readonly nodes: readonly MapNode[]
  /** The next replica id to issue. A lower incarnation that is in no group was permanently removed. */
  readonly nextIncarnation: number
  /** Nodes that get no new replicas, and are removed once they host none. */
  readonly leaving: readonly DirId[]
  /** Permanently removed nodes, oldest first. When the list is full, the oldest are dropped. */
  readonly removed: readonly DirId[]
  /** Sorted by group id, so the meta group is first. */
  readonly groups: readonly MapGroup[]
  /** The total size limit for entries (key, value and overhead), divided among the shards; 0 = no limit. */
  readonly bytesMax: number
  /** 16,384 group ids, one per slot; 0 = unassigned. */
  readonly slots: Uint32Array
}
