// Implements log replication (dissertation 3.5): how the leader handles responses to its appends.
import type { ReplicaId } from './configuration.ts'
import { advanceCommitIndex } from './commit.ts'
import { violated } from './invariant.ts'
import { maybeSendTimeoutNow } from './leadership-transfer.ts'
import type { AppendAccepted, AppendRejected } from './message.ts'
import { becomeProbe, becomeReplicate, recordContact, releaseInflight, setNextIndex } from './progress.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './raft-state.ts'
import { sendAppends } from './replication.ts'
import type { LeaderState } from './role.ts'

export function handleAppendAccepted(
  replica: RaftState,
  leader: LeaderState,
  from: ReplicaId,
  message: AppendAccepted,
): void {
  const progress = leader.progress.get(from)
  if (progress === undefined) return
  const { matchIndex } = message
  if (matchIndex > replica.log.lastIndex) {
    violated('PROGRESS_OUT_OF_RANGE', `${from} has ${matchIndex}, the leader ${replica.log.lastIndex}`)
  }
  recordContact(progress, replica.now)
  // Ignore an acknowledgement of entries that this leader never sent in this term, because it cannot be valid. The next probe will retry.
  if (matchIndex > progress.sentIndex) return
  progress.appendAnsweredAt = replica.now
  const advanced = matchIndex > progress.matchIndex
  if (advanced) {
    progress.matchIndex = matchIndex
    if (progress.nextIndex <= matchIndex) setNextIndex(progress, matchIndex + 1)
  }
  updateProgressState(replica, progress, matchIndex, advanced)
  if (advanced) advanceCommitIndex(replica, leader)
  // The commit may have made this leader step down, or removed the peer from the group.
  if (replica.role !== leader || leader.progress.get(from) !== progress) return
  maybeSendTimeoutNow(replica, leader)
  sendAppends(replica, from, progress)
}

export function handleAppendRejected(
  replica: RaftState,
  leader: LeaderState,
  from: ReplicaId,
  message: AppendRejected,
): void {
  const progress = leader.progress.get(from)
  if (progress === undefined) return
  recordContact(progress, replica.now)
  progress.appendAnsweredAt = replica.now
  if (isStaleRejection(progress, message.rejectedIndex)) return
  // Entries with a term above `hintTerm` cannot match the peer's log, so each probe skips whole terms instead of a single entry.
  const possibleMatchIndex = replica.log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm)
  const nextIndex = Math.min(message.rejectedIndex, possibleMatchIndex + 1)
  becomeProbe(progress, Math.max(progress.matchIndex + 1, nextIndex))
  sendAppends(replica, from, progress)
}

/** Returns true if a later acceptance or probe has superseded the rejection, so that it no longer describes the peer's log (B2, B7). */
function isStaleRejection(progress: Progress, rejectedIndex: number): boolean {
  if (progress.state.kind === 'snapshot' || rejectedIndex <= progress.matchIndex) return true
  return progress.state.kind === 'probe'
    ? rejectedIndex !== progress.nextIndex - 1
    : rejectedIndex >= progress.nextIndex
}

function updateProgressState(
  replica: RaftState,
  progress: Progress,
  matchIndex: number,
  advanced: boolean,
): void {
  const { state } = progress
  switch (state.kind) {
    case 'probe':
      if (advanced || matchIndex === progress.matchIndex) becomeReplicate(progress)
      return
    case 'replicate':
      releaseInflight(state.inflight, matchIndex)
      return
    case 'snapshot':
      // Resume replication as soon as the peer has caught up to the start of the log, regardless of which snapshot it installed (B14).
      if (progress.matchIndex >= replica.log.compactedIndex) becomeReplicate(progress)
  }
}
