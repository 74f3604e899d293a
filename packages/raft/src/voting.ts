// Implements 3.4 and 3.6.1, the voter's side of elections, and 4.2.3, deference to a live leader.
import type { ReplicaId } from './configuration.ts'
import type { VoteRequest } from './message.ts'
import { becomeFollower, leaderOf, resetElectionTimer, send, sendAfterPersist, vote } from './replica.ts'
import type { Replica } from './replica.ts'

/** Answers a vote request, also from a replica that is no voter here: the sender may know a newer configuration (4.2.2, F9). */
export function handleVoteRequest(replica: Replica, from: ReplicaId, message: VoteRequest): void {
  // This comes before any look at the term: a request that disturbs a live leader must not even raise the term (A12).
  if (message.term < replica.currentTerm || (!message.transfer && isInLeaderLease(replica))) {
    refuse(replica, from, message)
    return
  }
  if (message.preVote) handlePreVote(replica, from, message)
  else handleVote(replica, from, message)
}

/** Answers a pre-vote. The answer promises nothing, so nothing is recorded and no timer reset (9.6). */
function handlePreVote(replica: Replica, from: ReplicaId, message: VoteRequest): void {
  if (message.term > replica.currentTerm && isUpToDate(replica, message)) {
    send(replica, from, { type: 'voteReply', term: message.term, preVote: true, granted: true })
  } else {
    refuse(replica, from, message)
  }
}

function handleVote(replica: Replica, from: ReplicaId, message: VoteRequest): void {
  if (message.term > replica.currentTerm) becomeFollower(replica, message.term, null)
  // The same candidate may ask again, since the reply may have been lost (A7).
  const canVote = replica.votedFor === null ? leaderOf(replica) === null : replica.votedFor === from
  if (!canVote || !isUpToDate(replica, message)) {
    refuse(replica, from, message)
    return
  }
  vote(replica, from)
  resetElectionTimer(replica)
  sendAfterPersist(replica, from, {
    type: 'voteReply',
    term: message.term,
    preVote: false,
    granted: true,
  })
}

/** Refuses with the own term, so that a candidate that lags learns it (A13). */
function refuse(replica: Replica, to: ReplicaId, { preVote }: VoteRequest): void {
  send(replica, to, { type: 'voteReply', term: replica.currentTerm, preVote, granted: false })
}

/**
 * True if a leader lives, as far as this replica knows. A leader hears of itself. A voter that has just started may have forgotten one,
 * and waits (A16, docs/internals/time.md).
 */
function isInLeaderLease(replica: Replica): boolean {
  const { now, role, silentUntil, leaderHeardAt, limits } = replica
  if (role.name === 'leader' || now < silentUntil) return true
  return now - leaderHeardAt < limits.electionTimeoutMsMin
}

/**
 * True if the candidate's log is at least as good: the later last term wins, then the longer log (5.4.1). Every committed entry is
 * therefore in the winner's log (A10).
 */
function isUpToDate({ log }: Replica, { lastTerm, lastIndex }: VoteRequest): boolean {
  return lastTerm === log.lastTerm ? lastIndex >= log.lastIndex : lastTerm > log.lastTerm
}
