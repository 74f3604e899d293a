// Implements CheckQuorum (dissertation 6.2): a leader that has lost contact with a quorum steps down, so that its clients try another node.
import { isQuorum } from './quorum.ts'
import { becomeFollower } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'

/**
 * Returns whether the leader is still in contact with a quorum. Any message in this term is treated as contact, including snapshot
 * messages, because a snapshot may take a long time (F10).
 */
export function checkQuorum(replica: RaftState, leader: LeaderState): boolean {
  const { checkQuorumMs } = replica.limits
  const inContact = isQuorum(replica.log.configuration, (voter) => {
    if (voter === replica.self) return true
    const progress = leader.progress.get(voter)
    return progress !== undefined && replica.now - progress.heardAt < checkQuorumMs
  })
  if (!inContact) becomeFollower(replica, replica.currentTerm, null)
  return inContact
}
