// Implements membership changes by joint consensus (dissertation 4.3): validating a change, and entering and leaving the joint
// configuration.
import type { Configuration, ReplicaId } from './configuration.ts'
import type { DropReason } from './effects.ts'
import { isJoint, isVoter, sorted } from './membership.ts'
import { appendConfiguration } from './leader-append.ts'
import { isRecentlyActive } from './progress.ts'
import { majority } from './quorum.ts'
import { servesReads } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'

/**
 * Appends a configuration entry that starts the change to `voters` and `learners`. Returns the reason if the change is refused, otherwise
 * null.
 */
export function proposeConfiguration(
  replica: RaftState,
  leader: LeaderState,
  voters: readonly ReplicaId[],
  learners: readonly ReplicaId[],
): DropReason | null {
  if (changeIsInFlight(replica, leader)) return 'changeInFlight'
  const target = { voters: sorted(voters), learners: sorted(learners) }
  if (!isSafe(replica, leader, target)) return 'unsafeChange'
  appendConfiguration(replica, leader, enterConfiguration(replica.log.configuration, target))
  return null
}

/**
 * Exits the joint configuration as soon as its entry is committed, even if an earlier leader entered it. This cannot happen twice, because
 * the newest configuration is no longer joint once the exit entry is appended (F2).
 */
export function leaveJointWhenCommitted(replica: RaftState, leader: LeaderState): void {
  const { configuration, configurationIndex } = replica.log
  if (!isJoint(configuration) || configurationIndex > replica.commitIndex) return
  if (!servesReads(replica, leader)) return
  appendConfiguration(replica, leader, leaveConfiguration(configuration))
}

/** Returns true once the leader's own removal or demotion is committed. It keeps leading until then (4.2.2). */
export function leaderIsRemoved(replica: RaftState): boolean {
  const { configuration, configurationIndex } = replica.log
  return configurationIndex <= replica.commitIndex && !isVoter(configuration, replica.self)
}

export interface Target {
  readonly voters: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
}

/**
 * Returns the configuration that starts a change. Any change of voters uses joint consensus, even for a single voter, so that only one
 * mechanism has to be correct.
 */
export function enterConfiguration(current: Configuration, target: Target): Configuration {
  const { voters, learners } = target
  if (sameMembers(voters, current.voters)) return { voters, outgoing: [], learners, learnersNext: [] }
  const outgoing = current.voters
  return {
    voters,
    outgoing,
    learners: learners.filter((learner) => !outgoing.includes(learner)),
    learnersNext: learners.filter((learner) => outgoing.includes(learner)),
  }
}

export function leaveConfiguration(joint: Configuration): Configuration {
  return {
    voters: joint.voters,
    outgoing: [],
    learners: sorted([...joint.learners, ...joint.learnersNext]),
    learnersNext: [],
  }
}

/**
 * Returns true while a new change must wait. Only one change may run at a time, and only after an entry of this term is committed.
 * Otherwise two leaders could each append a change, and the resulting majorities might not overlap (F1, Ongaro 2015).
 */
function changeIsInFlight(replica: RaftState, leader: LeaderState): boolean {
  const { configuration, configurationIndex } = replica.log
  return isJoint(configuration) || configurationIndex > replica.commitIndex || !servesReads(replica, leader)
}

function isSafe(replica: RaftState, leader: LeaderState, target: Target): boolean {
  const { voters, learners } = target
  const everyone = new Set([...voters, ...learners])
  if (voters.length === 0 || everyone.size !== voters.length + learners.length) return false
  for (const member of everyone) if (!Number.isSafeInteger(member) || member < 1) return false
  const { configuration } = replica.log
  for (const voter of voters) {
    if (!configuration.voters.includes(voter) && !isCaughtUp(replica, leader, voter)) return false
  }
  return voters.filter((voter) => isReachable(replica, leader, voter)).length >= majority(voters.length)
}

/**
 * Returns true if the learner is close enough to be promoted: it lags the commit index by no more than the appends that may be in flight to
 * one peer (dissertation 4.2.1).
 */
function isCaughtUp(replica: RaftState, leader: LeaderState, learner: ReplicaId): boolean {
  const { log, limits, commitIndex } = replica
  if (!log.configuration.learners.includes(learner)) return false
  const progress = leader.progress.get(learner)
  if (progress === undefined || progress.state.kind !== 'replicate') return false
  if (!isRecentlyActive(progress, replica.now, limits) || progress.matchIndex < log.compactedIndex)
    return false
  return log.bytesBetween(progress.matchIndex, commitIndex) <= limits.inflightBytes
}

function isReachable(replica: RaftState, leader: LeaderState, voter: ReplicaId): boolean {
  if (voter === replica.self) return true
  const progress = leader.progress.get(voter)
  return progress !== undefined && isRecentlyActive(progress, replica.now, replica.limits)
}

function sameMembers(left: readonly ReplicaId[], right: readonly ReplicaId[]): boolean {
  return left.length === right.length && left.every((member) => right.includes(member))
}
