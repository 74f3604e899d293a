// Implements 6.4.1, reads on a lease, as far as the core decides: until when no other leader can be elected.
import { LEASE_DIVISOR } from './limits.ts'
import { isVoter } from './membership.ts'
import { quorumValue } from './quorum.ts'
import { servesReads } from './replica.ts'
import type { Replica } from './replica.ts'
import type { LeaderState } from './role.ts'

/**
 * Returns the send time of the newest heartbeat that a quorum has answered: at that moment nobody led a later term. Null before an entry
 * of this term is committed, as the commit index may until then miss what a predecessor acknowledged.
 */
export function confirmedSentAt(replica: Replica, leader: LeaderState, now: number): number | null {
  if (!servesReads(replica, leader)) return null
  const sentAt = quorumValue(replica.log.configuration, (voter) =>
    voter === replica.self ? now : (leader.progress.get(voter)?.confirmedSentAt ?? -Infinity),
  )
  return sentAt === -Infinity ? null : sentAt
}

/**
 * Returns until when nobody else can be elected; 0 without a lease. A replica that answered a heartbeat neither votes nor campaigns for
 * the shortest election timeout, and any other leader needs the vote of such a replica. Two leaders cannot rely on that, and have no
 * lease for the rest of their term:
 *
 * * A leader that began a transfer. Its `timeoutNow` may arrive late, and votes for the target are given at once (D5).
 * * A leader that is no voter. A sole voter does not wait after a restart, as it has nobody to wait for.
 */
export function leaseUntil(replica: Replica, leader: LeaderState, now: number): number {
  if (leader.transferBegan || !isVoter(replica.log.configuration, replica.self)) return 0
  const sentAt = confirmedSentAt(replica, leader, now)
  return sentAt === null ? 0 : sentAt + replica.limits.electionTimeoutMsMin / LEASE_DIVISOR
}
