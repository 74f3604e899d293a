// Implements 6.4, linearizable reads without a log entry (ReadIndex). Rounds of heartbeats confirm them (docs/internals/node.md).
import type { ReplicaId } from './configuration.ts'
import { recordContact } from './progress.ts'
import { quorumValue } from './quorum.ts'
import { servesReads } from './replica.ts'
import type { Replica } from './replica.ts'
import type { LeaderState } from './role.ts'
import { added } from './outbox.ts'

/** Accepts reads. They need an index that covers every write acknowledged before them, and proof of leadership after their arrival. */
export function handleReadIndex(replica: Replica, leader: LeaderState, tag: number, round: number): void {
  const index = servesReads(replica, leader) ? replica.commitIndex : null
  leader.reads.push({ tag, round, index })
  releaseReads(replica, leader)
}

/** Notes a confirmation. One of another term proves nothing about this one (rule 6). */
export function handleConfirmation(
  replica: Replica,
  leader: LeaderState,
  from: ReplicaId,
  round: number,
  sentAt: number,
): void {
  const progress = leader.progress.get(from)
  if (progress === undefined) return
  recordContact(progress, replica.now)
  progress.confirmedRound = Math.max(progress.confirmedRound, round)
  // Answers may overtake one another: the newest heartbeat counts (D12). A send time in the future is impossible, and is capped.
  progress.confirmedSentAt = Math.max(progress.confirmedSentAt, Math.min(sentAt, replica.now))
  releaseReads(replica, leader)
}

/** Releases the reads that are confirmed. To be called when the commit index or the configuration changed: reads may wait for either. */
export function releaseReads(replica: Replica, leader: LeaderState): void {
  const { reads } = leader
  // Before an entry of this term is committed, the commit index may lie below what a predecessor acknowledged.
  if (reads.length === 0 || !servesReads(replica, leader)) return
  for (const read of reads) read.index ??= replica.commitIndex
  const confirmed = confirmedRound(replica, leader)
  const waiting = reads.findIndex(({ round }) => round > confirmed)
  for (const { tag, index } of reads.splice(0, waiting === -1 ? reads.length : waiting)) {
    replica.out.reads = added(replica.out.reads, { tag, index: index ?? replica.commitIndex })
  }
}

/** Returns the newest round that a quorum has confirmed. The leader confirms every round itself, if it is a voter. */
function confirmedRound(replica: Replica, leader: LeaderState): number {
  return quorumValue(replica.log.configuration, (voter) =>
    voter === replica.self ? Infinity : (leader.progress.get(voter)?.confirmedRound ?? 0),
  )
}
