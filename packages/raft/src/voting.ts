// Implements the voter's side of elections (dissertation 3.4, 3.6.1), including the refusal of votes while a leader is alive (4.2.3).
//
// A voter refuses to vote for 300 ms after it has heard from a leader, even if that leader is gone or the term has risen. The leader's
// lease may depend on this. Only a vote marked `transfer` is exempt.
//
// After a start, a replica stays out of elections for 600 ms, because it may have forgotten a leader. The exceptions are a transfer, a
// sole voter, and a new replica (term 0, empty log), which has promised nothing.
import type { ReplicaId } from './configuration.ts'
import type { VoteRequest } from './message.ts'
import { awaitElection, becomeFollower, leaderOf, send, sendAfterPersist, vote } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'

/**
 * Handles a vote request, even if the sender is not a voter in the local configuration, because the sender may have a newer configuration
 * (4.2.2, F9).
 */
export function handleVoteRequest(replica: RaftState, from: ReplicaId, message: VoteRequest): void {
  // Check the lease before adopting the request's term, because even raising the term would disrupt a live leader (A12).
  if (message.term < replica.currentTerm || (!message.transfer && isInLeaderLease(replica))) {
    refuse(replica, from, message)
    return
  }
  if (message.preVote) handlePreVote(replica, from, message)
  else handleVote(replica, from, message)
}

/** Handles a pre-vote. The reply is not binding, so nothing is persisted and a follower's timer is not reset (9.6). */
function handlePreVote(replica: RaftState, from: ReplicaId, message: VoteRequest): void {
  if (message.term > replica.currentTerm && isUpToDate(replica, message)) {
    if (yieldsTo(replica, from)) becomeFollower(replica, replica.currentTerm, null)
    send(replica, from, { type: 'voteReply', term: message.term, preVote: true, granted: true })
  } else {
    refuse(replica, from, message)
  }
}

/**
 * Two pre-candidates that grant each other's requests would both win, and then split the vote (A19). The one with the higher id therefore
 * ends its campaign. It does so only shortly after it has lost a leader, because a rival that can never win would otherwise end every
 * campaign (A14). The first campaigns usually begin within one timeout, and their requests get another to arrive.
 */
function yieldsTo({ role, self, now, leaderHeardAt, limits }: RaftState, rival: ReplicaId): boolean {
  return role.name === 'preCandidate' && rival < self && now - leaderHeardAt < 2 * limits.electionTimeoutMsMax
}

function handleVote(replica: RaftState, from: ReplicaId, message: VoteRequest): void {
  if (message.term > replica.currentTerm) becomeFollower(replica, message.term, null)
  // The same candidate may repeat its request, since the reply may have been lost (A7).
  const canVote = replica.votedFor === null ? leaderOf(replica) === null : replica.votedFor === from
  if (!canVote || !isUpToDate(replica, message)) {
    refuse(replica, from, message)
    return
  }
  vote(replica, from)
  awaitElection(replica)
  sendAfterPersist(replica, from, {
    type: 'voteReply',
    term: message.term,
    preVote: false,
    granted: true,
  })
}

/** The refusal carries this replica's term, so that a candidate with an outdated term can catch up (A13). */
function refuse(replica: RaftState, to: ReplicaId, { preVote }: VoteRequest): void {
  send(replica, to, { type: 'voteReply', term: replica.currentTerm, preVote, granted: false })
}

/**
 * Returns true if this replica is the leader or was recently contacted by a leader. Also true just after startup, because the replica may
 * have forgotten such a contact (A16, docs/internals/time.md).
 */
function isInLeaderLease(replica: RaftState): boolean {
  const { now, role, silentUntil, leaderHeardAt, limits } = replica
  if (role.name === 'leader' || now < silentUntil) return true
  return now - leaderHeardAt < limits.electionTimeoutMsMin
}

/**
 * Returns true if the candidate's log is at least as up to date as the local log: the higher last term wins, then the longer log (5.4.1).
 * This guarantees that the winner has every committed entry (A10).
 */
function isUpToDate({ log }: RaftState, { lastTerm, lastIndex }: VoteRequest): boolean {
  return lastTerm === log.lastTerm ? lastIndex >= log.lastIndex : lastTerm > log.lastTerm
}
