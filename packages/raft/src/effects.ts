import type { ReplicaId } from './configuration.ts'
import type { EntryMeta } from './entry.ts'
import type { Envelope } from './message.ts'

/** The work that the host must do after a step. The loop in index.ts shows the order. */
export interface Effects {
  /** Messages that may be sent before the local write completes (dissertation 10.2.1): appends, refusals and pre-votes. */
  readonly send: readonly Envelope[]
  /** The state to write to disk. The host reports its durability with the `persisted` input. */
  readonly persist: Persist | null
  /**
   * Messages that must wait until this step's `persist` and all earlier persists are durable: votes, vote requests and acknowledgements.
   */
  readonly sendAfterPersist: readonly Envelope[]
  /**
   * The entries that this step created: for `propose` or `proposeConfiguration`, as a new leader's no-op, or to exit a joint configuration.
   */
  readonly appended: readonly EntryMeta[]
  /** The reason why this step's proposal was not appended, or null. A dropped proposal is guaranteed to have no effect. */
  readonly dropped: DropReason | null
  /** Everything up to this index is committed and may be applied. It never decreases, and is null if this step did not change it. */
  readonly commitIndex: number | null
  /** Confirmed reads: each may be evaluated as soon as the state machine has applied `index`. */
  readonly reads: readonly ReadReady[]
  /** The tags of reads that this replica will never answer, because it is not, or is no longer, the leader. */
  readonly readsDropped: readonly number[]
  /** The peers that need a snapshot because their next entries have been compacted. */
  readonly snapshotWanted: readonly ReplicaId[]
  /** The role, term or known leader after this step, if any of them changed. */
  readonly status: Status | null
}

export interface Persist {
  /** Strictly increasing from 1 for each replica and boot. */
  readonly number: number
  /** The term and vote, which must be written as one record (rule 1); null if unchanged. */
  readonly hardState: HardState | null
  /** The entries to write, possibly none. Writing at index i first truncates the log from i on. */
  readonly entries: readonly EntryMeta[]
}

export interface HardState {
  readonly currentTerm: number
  readonly votedFor: ReplicaId | null
}

export type DropReason =
  | 'notLeader'
  /** Leadership is being transferred. */
  | 'transferring'
  /** The limit on uncommitted bytes would be exceeded. */
  | 'uncommittedFull'
  /** Another membership change is in flight, or no entry of this term is committed yet. */
  | 'changeInFlight'
  /** The change would remove every voter, promote an unknown or lagging learner, or leave no live quorum. */
  | 'unsafeChange'

export interface ReadReady {
  readonly tag: number
  readonly index: number
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

export interface Status {
  readonly role: Role
  readonly currentTerm: number
  readonly leader: ReplicaId | null
}
