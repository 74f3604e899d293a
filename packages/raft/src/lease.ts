// Implements the core's side of lease reads (dissertation 6.4.1): it computes the time until which no other leader can be elected.
import { LEASE_DIVISOR } from './limits.ts'
import { isVoter } from './membership.ts'
import { quorumValue } from './quorum.ts'
import { servesReads } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'

/**
 * Returns the send time of the newest heartbeat that a quorum has answered. No later term had a leader at that time. Returns null until an
 * entry of this term is committed, because the commit index may not yet cover writes that a previous leader acknowledged.
 */
export function confirmedSentAt(replica: RaftState, leader: LeaderState, now: number): number | null {
  if (!servesReads(replica, leader)) return null
  const sentAt = quorumValue(replica.log.configuration, (voter) =>
    voter === replica.self ? now : (leader.progress.get(voter)?.confirmedSentAt ?? -Infinity),
  )
  return sentAt === -Infinity ? null : sentAt
}

/**
 * Returns the time until which no other leader can be elected, or 0 if there is no lease. A replica that answered a heartbeat neither votes
 * nor campaigns for the minimum election timeout, and any other leader would need the vote of such a replica. In two cases this does not
 * hold, so the leader has no lease for the rest of its term:
 *
 * * The leader has started a transfer. Its `timeoutNow` may arrive late, and the target gets votes immediately (D5).
 * * The leader is not a voter. The group may then have a sole voter, which campaigns immediately after a restart.
 */
export function leaseUntil(replica: RaftState, leader: LeaderState, now: number): number {
  if (leader.transferBegan || !isVoter(replica.log.configuration, replica.self)) return 0
  const sentAt = confirmedSentAt(replica, leader, now)
  return sentAt === null ? 0 : sentAt + replica.limits.electionTimeoutMsMin / LEASE_DIVISOR
}
