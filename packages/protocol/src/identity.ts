/** The random id of a cluster, as 32 lower-case hex digits. */
export type ClusterId = string
/** The id of a data directory, as 32 lower-case hex digits. It is the first thing written to the directory. */
export type DirId = string
/** The id of a Raft group. 0 is the meta group. Shard ids start at 1 and are never reused. */
export type GroupId = number

/** The Raft group that replicates the node list, the shard map and the epochs. */
export const META_GROUP: GroupId = 0

export interface SessionId {
  readonly group: GroupId
  readonly version: number
}
