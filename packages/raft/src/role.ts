// The state of each Raft role. It is a discriminated union, so one role's fields cannot exist in another (dissertation 3.3).
import type { ReplicaId } from './configuration.ts'
import type { Progress } from './progress.ts'

export type RoleState = FollowerState | PreCandidateState | CandidateState | LeaderState

export interface FollowerState {
  readonly name: 'follower'
  /** The leader of the current term, null while unknown. */
  leader: ReplicaId | null
}

export interface PreCandidateState {
  readonly name: 'preCandidate'
  readonly votes: Map<ReplicaId, boolean>
}

export interface CandidateState {
  readonly name: 'candidate'
  /** The candidate's own vote is added only once it is durable. */
  readonly votes: Map<ReplicaId, boolean>
}

export interface LeaderState {
  readonly name: 'leader'
  /** The index of this term's no-op entry. Once it is committed, the leader may serve reads and change the membership. */
  readonly termStartIndex: number
  /** The replication progress of each member of the newest configuration, except the leader. */
  readonly progress: Map<ReplicaId, Progress>
  /** Payload bytes in (commitIndex, lastIndex]. */
  uncommittedBytes: number
  transfer: Transfer | null
  /**
   * True for the rest of the term once a transfer has started, even if it failed. It disables the lease, because votes for the target may
   * still be in flight (D5).
   */
  transferBegan: boolean
  /** The reads that await confirmation, in order of arrival. */
  readonly reads: PendingRead[]
}

/** A leadership transfer in progress (dissertation 3.10). Proposals are refused until it ends. */
export interface Transfer {
  readonly to: ReplicaId
  readonly endsAt: number
  told: boolean
}

export interface PendingRead {
  readonly tag: number
  /** The first round that began after the read arrived. */
  readonly round: number
  /**
   * The read index. It is null until the commit index is known to cover every acknowledged write, and is then fixed at that commit index.
   */
  index: number | null
}
