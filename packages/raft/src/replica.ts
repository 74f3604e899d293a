// One replica's consensus state, and the few changes to it that every section needs.
import type { ReplicaId } from './configuration.ts'
import type { Durability } from './durability.ts'
import type { EntryMeta } from './entry.ts'
import { violated } from './invariant.ts'
import type { LogIndex } from './log-index.ts'
import type { Message } from './message.ts'
import { votersOf } from './membership.ts'
import { added, type Outbox } from './outbox.ts'
import type { RaftLimits } from './limits.ts'
import type { LeaderState, RoleState } from './role.ts'

/** The number of voters that have their turn between the shortest and the longest election timeout. */
const STAGGER_STEPS = 3

export interface Replica {
  readonly self: ReplicaId
  readonly limits: RaftLimits
  readonly log: LogIndex
  readonly durability: Durability
  /**
   * No vote, pre-vote or campaign before this moment: a restarted voter has forgotten which heartbeats it answered, and leases may count
   * on them.
   */
  readonly silentUntil: number
  currentTerm: number
  votedFor: ReplicaId | null
  role: RoleState
  /** Never goes back; at most lastIndex (B6). */
  commitIndex: number
  /** At most commitIndex. May lag behind what is applied, never behind an applied configuration. */
  appliedIndex: number
  /** When the replica campaigns, if it hears of no leader until then. */
  electionDeadline: number
  /**
   * When a leader of any term was last heard. The moment outlives the loss of that leader, whose lease may count on this replica not to
   * vote for another one yet.
   */
  leaderHeardAt: number
  /** The time of the input in work. */
  now: number
  draw: number
  /** Blank between two steps. */
  out: Outbox
}

export function leaderOf(replica: Replica): ReplicaId | null {
  if (replica.role.name === 'leader') return replica.self
  return replica.role.name === 'follower' ? replica.role.leader : null
}

export function send(replica: Replica, to: ReplicaId, message: Message): void {
  replica.out.send = added(replica.out.send, { to, message })
}

export function sendAfterPersist(replica: Replica, to: ReplicaId, message: Message): void {
  replica.out.sendAfterPersist = added(replica.out.sendAfterPersist, { to, message })
}

/** Draws a new election timeout. It is random, so that split votes are rare (dissertation 3.4). */
export function resetElectionTimer(replica: Replica): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = replica.limits
  replica.electionDeadline =
    replica.now + electionTimeoutMsMin + replica.draw * (electionTimeoutMsMax - electionTimeoutMsMin)
}

/**
 * Sets the next campaign behind a leader that is gone: as soon as the others may vote, when what they promised its lease has passed. The
 * voters take turns, as their votes would be split otherwise.
 */
export function staggerElection(replica: Replica, gone: ReplicaId): void {
  const { electionTimeoutMsMin, electionTimeoutMsMax } = replica.limits
  const turnMs = (electionTimeoutMsMax - electionTimeoutMsMin) / STAGGER_STEPS
  const candidates = votersOf(replica.log.configuration).filter((voter) => voter !== gone)
  const turn = Math.max(0, candidates.indexOf(replica.self))
  const mayVoteAt = Math.max(replica.now, replica.leaderHeardAt + electionTimeoutMsMin)
  // Others may have heard the leader a little later.
  replica.electionDeadline = mayVoteAt + turnMs * (turn + 0.25 + 0.25 * replica.draw)
}

/**
 * Begins a new term, in which no vote is given yet. The vote of the present term is never forgotten: this replica could vote twice (A3).
 */
export function adoptTerm(replica: Replica, term: number): void {
  if (term <= replica.currentTerm) violated('HOST', `term ${term} is not above ${replica.currentTerm}`)
  replica.currentTerm = term
  replica.votedFor = null
  replica.out.hardStateChanged = true
}

export function vote(replica: Replica, candidate: ReplicaId): void {
  if (replica.votedFor === candidate) return
  if (replica.votedFor !== null) violated('HOST', `a second vote in term ${replica.currentTerm}`)
  replica.votedFor = candidate
  replica.out.hardStateChanged = true
}

/** Steps down, also into a higher term; `leader` is null if unknown. Reads and transfers end with leadership. */
export function becomeFollower(replica: Replica, term: number, leader: ReplicaId | null): void {
  if (term !== replica.currentTerm) adoptTerm(replica, term)
  if (replica.role.name === 'leader') {
    for (const { tag } of replica.role.reads) replica.out.readsDropped = added(replica.out.readsDropped, tag)
  }
  replica.role = { name: 'follower', leader }
  resetElectionTimer(replica)
}

/** Notes a sign of life from the leader of the current term (Figure 3.2: at most one per term). */
export function followLeader(replica: Replica, leader: ReplicaId): void {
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

/** Writes entries at the end of the log or, at a proven conflict, in place of everything from the first of them on. */
export function writeEntries(replica: Replica, entries: readonly EntryMeta[]): void {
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

export function setCommitIndex(replica: Replica, commitIndex: number): void {
  if (commitIndex < replica.commitIndex || commitIndex > replica.log.lastIndex) {
    violated(
      'COMMIT_OUT_OF_RANGE',
      `commit ${commitIndex} after ${replica.commitIndex}, log up to ${replica.log.lastIndex}`,
    )
  }
  replica.commitIndex = commitIndex
}

/** Returns whether an entry of the leader's own term is committed (dissertation 6.4). */
export function servesReads(replica: Replica, leader: LeaderState): boolean {
  return replica.commitIndex >= leader.termStartIndex
}
