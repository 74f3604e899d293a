// Implements 3.6.2 (paper 5.4.2), commitment: only entries of the own term are committed by counting.
import { leaderIsRemoved, leaveJointWhenCommitted } from './configuration-change.ts'
import { quorumValue } from './quorum.ts'
import { releaseReads } from './read-index.ts'
import { becomeFollower, setCommitIndex } from './replica.ts'
import type { Replica } from './replica.ts'
import type { LeaderState } from './role.ts'

/** Advances the commit index. To be called whenever this replica or a peer made something durable, and when the configuration changed. */
export function advanceCommitIndex(replica: Replica, leader: LeaderState): void {
  const { log, durability } = replica
  // The leader is a voter like any other: its own log counts up to what its disk holds. A leader that is no voter does not count.
  const index = quorumValue(log.configuration, (voter) =>
    voter === replica.self ? durability.durableIndex : (leader.progress.get(voter)?.matchIndex ?? 0),
  )
  if (index <= replica.commitIndex || log.termAt(index) !== replica.currentTerm) return
  commitTo(replica, leader, index)
}

/** Does what a leader owes as soon as everything up to `index` is committed. */
export function commitTo(replica: Replica, leader: LeaderState, index: number): void {
  leader.uncommittedBytes -= replica.log.bytesBetween(replica.commitIndex, index)
  setCommitIndex(replica, index)
  releaseReads(replica, leader)
  if (leaderIsRemoved(replica)) {
    becomeFollower(replica, replica.currentTerm, null)
    return
  }
  leaveJointWhenCommitted(replica, leader)
}
