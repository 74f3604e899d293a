// Implements the follower's side of log replication (dissertation 3.5).
import type { ReplicaId } from './configuration.ts'
import { violated } from './invariant.ts'
import type { AppendRequest } from './message.ts'
import { send, sendAfterPersist, setCommitIndex, writeEntries } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'

/** Handles an append from the leader of the current term. */
export function handleAppendEntries(replica: RaftState, from: ReplicaId, message: AppendRequest): void {
  if (!isConsistent(message)) return
  if (!matchesPreviousEntry(replica, message)) {
    reject(replica, from, message)
    return
  }
  const { previousIndex, entries } = message
  const firstNew = firstNewPosition(replica, message)
  if (firstNew < entries.length) {
    writeEntries(replica, firstNew === 0 ? entries : entries.slice(firstNew))
  }
  // The message proves that this log matches the leader's only up to this index. Later entries may still be truncated (rule 3, B3).
  const proven = previousIndex + entries.length
  const commitIndex = Math.min(message.commitIndex, proven)
  if (commitIndex > replica.commitIndex) setCommitIndex(replica, commitIndex)
  // Acknowledge only when all writes so far are durable, even if the entries arrived in an earlier append.
  sendAfterPersist(replica, from, {
    type: 'appendAccepted',
    term: replica.currentTerm,
    matchIndex: proven,
  })
}

/** "Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm" (Figure 3.1). */
function matchesPreviousEntry(replica: RaftState, message: AppendRequest): boolean {
  const { previousIndex, previousTerm } = message
  // Compacted entries are committed, so they match the log of every later leader.
  if (previousIndex < replica.log.compactedIndex) return true
  const term = replica.log.termAt(previousIndex)
  if (term === previousTerm) return true
  if (previousIndex <= replica.commitIndex) {
    violated(
      'COMMITTED_CONFLICT',
      `entry ${previousIndex} is committed with term ${term}, not ${previousTerm}`,
    )
  }
  return false
}

/**
 * Returns the position of the first entry in the message that is missing from the log or conflicts with it. Earlier entries must not be
 * overwritten, because they may already have been acknowledged (B2, B4).
 */
function firstNewPosition(replica: RaftState, message: AppendRequest): number {
  const { log, commitIndex } = replica
  const { entries } = message
  for (const [position, { index, term }] of entries.entries()) {
    if (index < log.compactedIndex) continue
    if (log.termAt(index) === term) continue
    if (index <= commitIndex) {
      violated(
        'COMMITTED_CONFLICT',
        `entry ${index} is committed with term ${log.termAt(index)}, not ${term}`,
      )
    }
    return position
  }
  return entries.length
}

function reject(replica: RaftState, to: ReplicaId, message: AppendRequest): void {
  const hintIndex = replica.log.lastIndexWithTermAtMost(message.previousIndex, message.previousTerm)
  send(replica, to, {
    type: 'appendRejected',
    term: replica.currentTerm,
    rejectedIndex: message.previousIndex,
    hintIndex,
    hintTerm: replica.log.termAt(hintIndex) ?? 0,
  })
}

/** Returns false for a malformed append that no correct leader could have sent. Such a message is ignored. */
function isConsistent(message: AppendRequest): boolean {
  let { previousIndex: index, previousTerm: term } = message
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.term < term || entry.term > message.term) return false
    index = entry.index
    term = entry.term
  }
  return true
}
