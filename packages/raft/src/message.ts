import type { EntryMeta } from './entry.ts'
import type { ReplicaId } from './configuration.ts'

/**
 * Messages between the replicas of one group. The host adds the group id, the incarnations of sender and receiver and, for appends, the
 * payloads. Heartbeats are not included: the host sends one per pair of nodes for all groups (see the inputs `heartbeat` and `confirmed`).
 */
export type Message =
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendAccepted
  | AppendRejected
  | TimeoutNow
  | TermNotice

/** A vote request or pre-vote (dissertation 3.4, 9.6). For `preVote`, `term` is the term in which the sender would campaign. */
export interface VoteRequest {
  readonly type: 'voteRequest'
  readonly term: number
  readonly preVote: boolean
  readonly lastIndex: number
  readonly lastTerm: number
  /** Set in a campaign triggered by `timeoutNow`. The receiver then votes even if it has a live leader (dissertation 4.2.3, 3.10). */
  readonly transfer: boolean
}

/** A granted vote echoes the request's `term`. A refusal carries the voter's own term. */
export interface VoteReply {
  readonly type: 'voteReply'
  readonly term: number
  readonly preVote: boolean
  readonly granted: boolean
}

export interface AppendRequest {
  readonly type: 'appendRequest'
  readonly term: number
  readonly previousIndex: number
  readonly previousTerm: number
  readonly entries: readonly EntryMeta[]
  readonly commitIndex: number
}

export interface AppendAccepted {
  readonly type: 'appendAccepted'
  readonly term: number
  /** The last index that this append proved to match the leader's log *and* that is durable on the follower. */
  readonly matchIndex: number
}

export interface AppendRejected {
  readonly type: 'appendRejected'
  readonly term: number
  /** The `previousIndex` of the rejected append, which lets the leader detect stale rejections. */
  readonly rejectedIndex: number
  /** The largest index at or below `rejectedIndex` whose term is at most the append's `previousTerm`. */
  readonly hintIndex: number
  readonly hintTerm: number
}

/** Instructs the target of a leadership transfer to campaign immediately, without PreVote (dissertation 3.10). */
export interface TimeoutNow {
  readonly type: 'timeoutNow'
  readonly term: number
}

/** Notifies a replica that its term is outdated. It is also the response to appends from a deposed leader. */
export interface TermNotice {
  readonly type: 'termNotice'
  readonly term: number
}

export interface Envelope {
  readonly to: ReplicaId
  readonly message: Message
}
