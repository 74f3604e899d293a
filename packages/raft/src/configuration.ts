/**
 * Identifies a replica within its group. The id is the replica's incarnation: a positive safe integer that the meta group issues for one
 * data directory and never reuses. The core does not know node names or addresses.
 */
export type ReplicaId = number

/**
 * Membership (Raft dissertation 4.3, joint consensus). While `outgoing` is not empty, elections, commitment and read confirmation need a
 * majority of `voters` and a majority of `outgoing`. The lists are sorted and have no duplicates. `learners` is disjoint from both voter
 * lists. `learnersNext` holds the outgoing voters that become learners when the joint configuration ends.
 */
export interface Configuration {
  readonly voters: readonly ReplicaId[]
  readonly outgoing: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
  readonly learnersNext: readonly ReplicaId[]
}
