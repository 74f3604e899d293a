// Implements ReadIndex (dissertation 6.4): linearizable reads without a log entry. Read rounds confirm leadership for these reads
// (docs/internals/node.md).
import type { ReplicaId } from './configuration.ts'
import { recordContact } from './progress.ts'
import { quorumIndex } from './quorum.ts'
import { servesReads } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'
import { added } from './outbox.ts'

/**
 * Queues a batch of reads. They need a read index that covers every previously acknowledged write, and a leadership confirmation from after
 * their arrival.
 */
export function handleReadIndex(replica: RaftState, leader: LeaderState, tag: number, round: number): void {
  const index = servesReads(replica, leader) ? replica.commitIndex : null
  leader.reads.push({ tag, round, index })
  releaseReads(replica, leader)
}

/** Records a peer's confirmation of this leader. The caller must discard confirmations from other terms, which prove nothing (rule 6). */
export function handleConfirmation(
  replica: RaftState,
  leader: LeaderState,
  from: ReplicaId,
  round: number,
  sentAt: number,
): void {
  const progress = leader.progress.get(from)
  if (progress === undefined) return
  // Only a heartbeat's answer takes the same way as acknowledgements. Without those, the leader commits nothing and must step down in time.
  if (sentAt !== -Infinity) recordContact(progress, replica.now)
  progress.confirmedRound = Math.max(progress.confirmedRound, round)
  // Answers may arrive out of order, so keep the newest send time (D12). A send time cannot be in the future, so cap it at now.
  progress.confirmedSentAt = Math.max(progress.confirmedSentAt, Math.min(sentAt, replica.now))
  releaseReads(replica, leader)
}

/** Releases the confirmed reads. Also call it when the commit index or the configuration changes, because either can unblock reads. */
export function releaseReads(replica: RaftState, leader: LeaderState): void {
  const { reads } = leader
  // Until an entry of this term is committed, the commit index may not cover writes that a previous leader acknowledged.
  if (reads.length === 0 || !servesReads(replica, leader)) return
  for (const read of reads) read.index ??= replica.commitIndex
  const confirmed = confirmedRound(replica, leader)
  const waiting = reads.findIndex(({ round }) => round > confirmed)
  for (const { tag, index } of reads.splice(0, waiting === -1 ? reads.length : waiting)) {
    replica.out.reads = added(replica.out.reads, { tag, index: index ?? replica.commitIndex })
  }
}

/** Returns the newest round that a quorum has confirmed. The leader confirms every round itself, if it is a voter. */
function confirmedRound(replica: RaftState, leader: LeaderState): number {
  return quorumIndex(replica.log.configuration, (voter) =>
    voter === replica.self ? Infinity : (leader.progress.get(voter)?.confirmedRound ?? 0),
  )
}
