// Implements the candidate's side of leader election (dissertation 3.4) and PreVote (9.6).
//
// A leader sends entries before it syncs them, so its term must be on disk first. Otherwise it could lead the same term twice after a
// crash.
//
// When a leader's process dies, its connections close, so nobody waits for a timeout. The voters campaign in turns to avoid a split
// vote. The first starts about a third of a second after the last heartbeat.
//
// Elections back off. From the third term that has added nothing to the log, the timeout of a replica that has voted doubles with each
// term, up to eight times its usual length. Otherwise slow syncs would let each election abort the one before. A follower of a leader has
// the usual timeout, and the refusal to vote never changes.
import type { ReplicaId } from './configuration.ts'
import { isSoleVoter, isVoter, votersOf } from './membership.ts'
import type { VoteReply, VoteRequest } from './message.ts'
import { appendAsLeader, trackMembers } from './leader-append.ts'
import { FIRST_PRE_VOTE_RETRY_MS, NOOP_ENTRY_BYTES } from './limits.ts'
import { voteOutcome } from './quorum.ts'
import {
  adoptTerm,
  awaitElection,
  becomeFollower,
  resetElectionTimer,
  send,
  sendAfterPersist,
  vote,
} from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { CandidateState, LeaderState, PreCandidateState } from './role.ts'

/** Campaigns if the election timeout has elapsed. Called on every tick, except on the leader. */
export function campaignWhenDue(replica: RaftState): void {
  if (replica.now < replica.electionDeadline) return
  // The leader was silent for a whole election timeout.
  if (replica.role.name === 'follower') replica.role.leader = null
  const alone = isSoleVoter(replica.log.configuration, replica.self)
  if (!mayCampaign(replica) || (replica.now < replica.silentUntil && !alone)) return
  beginPreVote(replica)
}

/**
 * Campaigns at the leader's request (3.10). This skips the pre-vote and the waiting period after startup, and voters ignore the current
 * leader's lease.
 */
export function campaignForTransfer(replica: RaftState): void {
  if (replica.role.name === 'leader' || !mayCampaign(replica)) return
  beginElection(replica, true)
}

export function handleVoteReply(replica: RaftState, from: ReplicaId, message: VoteReply): void {
  const { role, currentTerm } = replica
  if (message.preVote) {
    if (role.name !== 'preCandidate') return
    if (message.granted && message.term !== currentTerm + 1) return
    recordVote(replica, role, from, message.granted)
  } else {
    // Ignore replies from other terms, because a refusal may belong to an earlier request.
    if (role.name !== 'candidate' || message.term !== currentTerm) return
    recordVote(replica, role, from, message.granted)
  }
}

/**
 * Records the candidate's own vote only once it is durable. Otherwise the replica could crash and then vote for another candidate in the
 * same term.
 */
export function countOwnVoteWhenDurable(replica: RaftState, candidate: CandidateState): void {
  if (replica.durability.durableTerm !== replica.currentTerm) return
  if (!isVoter(replica.log.configuration, replica.self)) return
  recordVote(replica, candidate, replica.self, true)
}

/**
 * Returns true for a voter that has applied every committed membership change. Campaigning with an outdated configuration could elect a
 * second leader (rule 8, A17).
 *
 * A voter that is being removed may campaign until it knows that the removal is committed. If the removal entry is only in its own log, it
 * may be the only replica that can win (dissertation 4.2.2).
 */
function mayCampaign(replica: RaftState): boolean {
  const { log, appliedIndex, commitIndex, self } = replica
  if (log.hasConfigurationIn(appliedIndex, commitIndex)) return false
  return log.configurationsFrom(commitIndex).some((configuration) => isVoter(configuration, self))
}

function beginPreVote(replica: RaftState): void {
  const preCandidate: PreCandidateState = { name: 'preCandidate', votes: new Map() }
  replica.role = preCandidate
  resetElectionTimer(replica)
  if (replica.currentTerm === 0 && replica.now < replica.retriesUntil)
    replica.electionDeadline = replica.now + FIRST_PRE_VOTE_RETRY_MS
  const request = voteRequest(replica, replica.currentTerm + 1, true, false)
  for (const voter of votersOf(replica.log.configuration)) {
    if (voter !== replica.self) send(replica, voter, request)
  }
  recordVote(replica, preCandidate, replica.self, true)
}

function beginElection(replica: RaftState, transfer: boolean): void {
  adoptTerm(replica, replica.currentTerm + 1)
  vote(replica, replica.self)
  replica.role = { name: 'candidate', votes: new Map() }
  awaitElection(replica)
  const request = voteRequest(replica, replica.currentTerm, false, transfer)
  for (const voter of votersOf(replica.log.configuration)) {
    if (voter !== replica.self) sendAfterPersist(replica, voter, request)
  }
}

function recordVote(
  replica: RaftState,
  campaign: PreCandidateState | CandidateState,
  from: ReplicaId,
  granted: boolean,
): void {
  // A second reply from the same voter is a duplicate (A6), and never revokes a granted vote.
  if (campaign.votes.get(from) !== true) campaign.votes.set(from, granted)
  switch (voteOutcome(replica.log.configuration, campaign.votes)) {
    case 'pending':
      return
    case 'lost':
      becomeFollower(replica, replica.currentTerm, null)
      return
    case 'won':
      if (campaign.name === 'preCandidate') beginElection(replica, false)
      else becomeLeader(replica)
  }
}

/**
 * A new leader appends a no-op immediately, because it can neither commit older entries nor serve reads until an entry of its term is
 * committed (6.4).
 */
function becomeLeader(replica: RaftState): void {
  const { log } = replica
  const progress: LeaderState['progress'] = new Map()
  trackMembers(replica, progress)
  const leader: LeaderState = {
    name: 'leader',
    termStartIndex: log.lastIndex + 1,
    progress,
    uncommittedBytes: log.bytesBetween(replica.commitIndex, log.lastIndex),
    transfer: null,
    transferBegan: false,
    reads: [],
  }
  replica.role = leader
  appendAsLeader(replica, leader, NOOP_ENTRY_BYTES)
}

function voteRequest(replica: RaftState, term: number, preVote: boolean, transfer: boolean): VoteRequest {
  const { lastIndex, lastTerm } = replica.log
  return { type: 'voteRequest', term, preVote, lastIndex, lastTerm, transfer }
}
