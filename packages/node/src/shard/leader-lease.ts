// The lease under which a leader answers reads without a read round (docs/internals/time.md, "Leases").
//
// The node checks the lease when a read arrives, never by a timer. It ignores heartbeats sent before its last stall, or before its wall
// and monotonic clocks moved 50 ms apart, as after a suspend. With a lease, the read notes the commit index and the leader's reading of
// the log clock, and waits only for that index to be applied. Without a lease, it waits for a round of confirmations.
import type { ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/**
 * Returns true if the leader may serve lease reads now (docs/correctness.md, rule 7; D5, D6). No other leader can have been elected during
 * the lease, so the commit index covers every acknowledged write. The Raft core checks terms, transfers and voters, and the node checks for
 * stalls and clock drift.
 */
export function holdsLease(host: ReplicaHost, replica: Replica<ShardState>): boolean {
  // A quiesced leader has not processed the newest heartbeat confirmations yet (decision 12).
  replica.catchUp()
  if (!replica.isLeader) return false
  const now = host.now()
  const { raft } = replica
  const sentAt = raft.confirmedSentAt(now)
  return sentAt !== null && sentAt > host.quiet.leaseVoidedAt() && now < raft.leaseUntil(now)
}
