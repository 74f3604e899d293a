/**
 * Identifies a replica within its group. The id is the replica's incarnation: a positive safe integer that the meta group issues for one
 * data directory and never reuses. The core does not know node names or addresses.
 */
export type ReplicaId = number

/**
 * A group's membership (Raft dissertation 4.3, joint consensus). All lists are sorted and have no duplicates.
 *
 * - While `outgoing` is not empty, elections, commitment and read confirmation need a majority of both `voters` and `outgoing`.
 * - `learners` is disjoint from both voter lists.
 * - `learnersNext` holds the outgoing voters that become learners when the joint configuration ends.
 */
export interface Configuration {
  readonly voters: readonly ReplicaId[]
  readonly outgoing: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
  readonly learnersNext: readonly ReplicaId[]
}
