// Implements commitment (dissertation 3.6.2, paper 5.4.2): a leader commits by counting replicas only for entries of its own term.
import { leaderIsRemoved, leaveJointWhenCommitted } from './configuration-change.ts'
import { quorumIndex } from './quorum.ts'
import { releaseReads } from './read-index.ts'
import { becomeFollower, setCommitIndex } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'

/**
 * Advances the commit index. Call it whenever more entries become durable on this replica or a peer, and whenever the configuration
 * changes.
 */
export function advanceCommitIndex(replica: RaftState, leader: LeaderState): void {
  const { log, durability } = replica
  // The leader contributes to the quorum like any other replica: only if it is a voter, and only up to its durable index.
  const index = quorumIndex(log.configuration, (voter) =>
    voter === replica.self ? durability.durableIndex : (leader.progress.get(voter)?.matchIndex ?? 0),
  )
  if (index <= replica.commitIndex || log.termAt(index) !== replica.currentTerm) return
  commitTo(replica, leader, index)
}

/** Commits everything up to `index`, then releases waiting reads and advances any membership change. */
export function commitTo(replica: RaftState, leader: LeaderState, index: number): void {
  leader.uncommittedBytes -= replica.log.bytesBetween(replica.commitIndex, index)
  setCommitIndex(replica, index)
  releaseReads(replica, leader)
  if (leaderIsRemoved(replica)) {
    becomeFollower(replica, replica.currentTerm, null)
    return
  }
  leaveJointWhenCommitted(replica, leader)
}
