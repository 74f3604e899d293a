// The consensus state of one replica, and the basic state transitions that the other modules share.
import type { ReplicaId } from './configuration.ts'
import type { Durability } from './durability.ts'
import type { EntryMeta } from './entry.ts'
import { violated } from './invariant.ts'
import type { LogIndex } from './log-index.ts'
import type { Message } from './message.ts'
import { votersOf } from './membership.ts'
import { added, type Outbox } from './outbox.ts'
import { ELECTION_BACKOFF_MAX, type RaftLimits } from './limits.ts'
import type { LeaderState, RoleState } from './role.ts'

/**
 * After losing a leader, voters campaign one after another. The range between the minimum and maximum election timeout is divided into this
 * many turns.
 */
const STAGGER_STEPS = 3

export interface RaftState {
  readonly self: ReplicaId
  readonly limits: RaftLimits
  readonly log: LogIndex
  readonly durability: Durability
  /**
   * The replica must not vote, pre-vote or campaign before this time. After a restart it no longer knows which heartbeats it answered, and
   * a leader's lease may depend on those answers.
   */
  readonly silentUntil: number
  /** Until this time, a pre-vote of term 0 is retried without an election timeout, because the other replicas are still being created. */
  readonly retriesUntil: number
  currentTerm: number
  votedFor: ReplicaId | null
  role: RoleState
  /** Never decreases, and never exceeds lastIndex (B6). */
  commitIndex: number
  /** At most commitIndex. It may lag the host's real applied index, but always covers every applied configuration entry. */
  appliedIndex: number
  /** The time at which the replica campaigns, unless a leader contacts it first. */
  electionDeadline: number
  /**
   * The time of the last contact from a leader of any term. It is kept even after that leader is lost, because the leader may still hold a
   * lease, during which this replica must not vote.
   */
  leaderHeardAt: number
  /** The time of the input that is being processed. */
  now: number
  draw: number
  /** The output of the current step. It is empty between steps. */
  out: Outbox
}

export function leaderOf(replica: RaftState): ReplicaId | null {
  if (replica.role.name === 'leader') return replica.self
  return replica.role.name === 'follower' ? replica.role.leader : null
}

export function send(replica: RaftState, to: ReplicaId, message: Message): void {
  replica.out.send = added(replica.out.send, { to, message })
}

export function sendAfterPersist(replica: RaftState, to: ReplicaId, message: Message): void {
  replica.out.sendAfterPersist = added(replica.out.sendAfterPersist, { to, message })
}

/** Draws a new election timeout. It is random, so that split votes are rare (dissertation 3.4). */
export function resetElectionTimer(replica: RaftState): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = replica.limits
  replica.electionDeadline =
    replica.now + electionTimeoutMsMin + replica.draw * (electionTimeoutMsMax - electionTimeoutMsMin)
}

/**
 * Draws the timeout of an election in which this replica has voted. An election needs two syncs and a round trip. If they take longer than
 * the timeout, each election would abort the one before, so the timeout doubles with every further term that has added nothing to the log.
 * The first retry is not delayed, because one split vote is normal. With PreVote, a partition begins no terms and causes no backoff.
 */
export function awaitElection(replica: RaftState): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = replica.limits
  const elections = replica.currentTerm - replica.log.lastTerm
  const backoff = Math.min(ELECTION_BACKOFF_MAX, 2 ** Math.max(0, elections - 2))
  const timeoutMs = electionTimeoutMsMin + replica.draw * (electionTimeoutMsMax - electionTimeoutMsMin)
  replica.electionDeadline = replica.now + backoff * timeoutMs
}

/**
 * Schedules a campaign after the leader `gone` was lost. The other voters refuse to vote while they honour that leader's lease, so the
 * campaign waits until they may vote again. Voters campaign in turn to avoid a split vote.
 */
export function staggerElection(replica: RaftState, gone: ReplicaId): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = replica.limits
  const turnMs = (electionTimeoutMsMax - electionTimeoutMsMin) / STAGGER_STEPS
  const candidates = votersOf(replica.log.configuration).filter((voter) => voter !== gone)
  const turn = Math.max(0, candidates.indexOf(replica.self))
  const mayVoteAt = Math.max(replica.now, replica.leaderHeardAt + electionTimeoutMsMin)
  // Add a small margin, because other voters may have had slightly later contact with the leader.
  replica.electionDeadline = mayVoteAt + turnMs * (turn + 0.25 + 0.25 * replica.draw)
}

/**
 * Moves to a higher term and clears the vote. The term must increase, because clearing the vote within a term would allow voting twice
 * (A3).
 */
export function adoptTerm(replica: RaftState, term: number): void {
  if (term <= replica.currentTerm) violated('HOST', `term ${term} is not above ${replica.currentTerm}`)
  replica.currentTerm = term
  replica.votedFor = null
  replica.out.hardStateChanged = true
}

export function vote(replica: RaftState, candidate: ReplicaId): void {
  if (replica.votedFor === candidate) return
  if (replica.votedFor !== null) violated('HOST', `a second vote in term ${replica.currentTerm}`)
  replica.votedFor = candidate
  replica.out.hardStateChanged = true
}

/**
 * Becomes a follower in `term`, which may be higher than the current term. `leader` is null if unknown. A leader that steps down drops its
 * pending reads and any transfer.
 */
export function becomeFollower(replica: RaftState, term: number, leader: ReplicaId | null): void {
  if (term !== replica.currentTerm) adoptTerm(replica, term)
  if (replica.role.name === 'leader') {
    for (const { tag } of replica.role.reads) replica.out.readsDropped = added(replica.out.readsDropped, tag)
  }
  replica.role = { name: 'follower', leader }
  resetElectionTimer(replica)
}

/** Records contact from the leader of the current term, and checks that the term has only one leader (Figure 3.2). */
export function followLeader(replica: RaftState, leader: ReplicaId): void {
  const known = leaderOf(replica)
  if (known !== null && known !== leader) {
    violated('TWO_LEADERS', `${known} and ${leader} in term ${replica.currentTerm}`)
  }
  if (replica.role.name === 'follower') {
    replica.role.leader = leader
    resetElectionTimer(replica)
  } else {
    becomeFollower(replica, replica.currentTerm, leader)
  }
  replica.leaderHeardAt = replica.now
}

/** Appends entries to the log. If they overlap it (a proven conflict), first truncates the log at the first new entry. */
export function writeEntries(replica: RaftState, entries: readonly EntryMeta[]): void {
  const { log, durability, out } = replica
  const [first] = entries
  if (first === undefined) return
  if (first.index <= replica.commitIndex) {
    violated('COMMITTED_CONFLICT', `write at ${first.index}, committed up to ${replica.commitIndex}`)
  }
  if (first.index <= log.lastIndex) log.truncateFrom(first.index)
  for (const entry of entries) log.append(entry)
  durability.overwritten(first.index)
  out.entries = out.entries.length === 0 ? entries : [...out.entries, ...entries]
}

export function setCommitIndex(replica: RaftState, commitIndex: number): void {
  if (commitIndex < replica.commitIndex || commitIndex > replica.log.lastIndex) {
    violated(
      'COMMIT_OUT_OF_RANGE',
      `commit ${commitIndex} after ${replica.commitIndex}, log up to ${replica.log.lastIndex}`,
    )
  }
  replica.commitIndex = commitIndex
}

/** Returns whether an entry of the leader's own term is committed (dissertation 6.4). */
export function servesReads(replica: RaftState, leader: LeaderState): boolean {
  return replica.commitIndex >= leader.termStartIndex
}
