// Detects messages that no correct peer could send, even with loss, delay or duplication. They are rejected before they reach the Raft core
// (decision 10).
//
// A message is ignored if it is late, repeated, for another incarnation or group, from a replica that the map places elsewhere, or
// acknowledges entries that exist but were not sent to that peer. It is impossible if it has a number out of range, a second leader in a
// term, terms out of order, an acknowledgement beyond the log, or an inconsistent snapshot.
//
// A term must lie in the receiver's *era* of 2^32 terms (80 years of elections) or the next, and not above 2^52. Using up all terms,
// after which nobody could be elected, thus takes a million frames instead of one. A replica that misses two eras must be replaced.
import { type GroupMessage, limits, type SnapshotFrame } from '@quorate/protocol'
import type { AppendRequest, Message, Raft } from '@quorate/raft'

type SnapshotChunk = Extract<SnapshotFrame, { readonly type: 'snapshotChunk' }>
type KnownRaft = Pick<Raft, 'currentTerm' | 'leader' | 'role' | 'lastIndex'>

/** Thrown for a message that no correct peer could send. The connection is closed, and the rest of the frame is discarded. */
export class PeerFault extends Error {
  override readonly name = 'PeerFault'
}

/** Returns what is wrong with a message between two replicas; null if a correct peer may have sent it. */
export function validateMessage(raft: KnownRaft, { from, message, payloads }: GroupMessage): string | null {
  const fault = validateTerm(raft, message.term) ?? validateIndexes(message)
  if (fault !== null) return fault
  if (message.type === 'appendAccepted') return validateAppendAccepted(raft, message)
  if (message.type !== 'appendRequest') return null
  if (payloads.some(({ stamp }) => stamp > limits.logTimeMsMax)) return 'entry timestamp is out of range'
  return validateEntries(message) ?? validateLeader(raft, from, message.term)
}

/** Like `validateMessage`, for one group in a heartbeat. `term` is the term in which the sender claims to lead. */
export function validateLedGroup(
  raft: KnownRaft,
  leader: number,
  term: number,
  commitIndex: number,
): string | null {
  if (commitIndex > limits.logIndexMax) return 'commit index is out of range'
  return validateTerm(raft, term) ?? validateLeader(raft, leader, term)
}

/** Like `validateMessage`, for the snapshot metadata in a chunk. */
export function validateSnapshot(raft: KnownRaft, { term, snapshot }: SnapshotChunk): string | null {
  const { index, configuration, configurationIndex } = snapshot
  if (index === 0 || index > limits.logIndexMax) return 'snapshot index is out of range'
  if (snapshot.term === 0 || snapshot.term > term)
    return "snapshot term is 0 or greater than the sender's term"
  if (configurationIndex > index) return "snapshot's configuration index is greater than its last index"
  if (configuration.voters.length === 0) return "snapshot's configuration has no voters"
  return validateTerm(raft, term)
}

/**
 * Rejects a term too far ahead to result from real elections, because adopting it could exhaust the term range.
 *
 * The check compares eras (fixed blocks of terms). With a maximum distance instead, one replica could accept a term that a slightly lagging
 * replica rejects, and the two would reject each other forever.
 */
function validateTerm({ currentTerm }: KnownRaft, term: number): string | null {
  return eraOf(term) > eraOf(currentTerm) + 1 || term > limits.termMax ? `term ${term} is out of range` : null
}

const eraOf = (term: number): number => Math.floor(term / limits.termsPerEra)

/**
 * A term has at most one leader (election safety). If the leader is known, any other replica that claims to lead in that term must have
 * lost its vote or other state.
 */
function validateLeader({ currentTerm, leader }: KnownRaft, from: number, term: number): string | null {
  if (term !== currentTerm || leader === null || leader === from) return null
  return `replica ${from} claims to lead in term ${term}, but the leader is replica ${leader}`
}

function validateAppendAccepted(
  raft: KnownRaft,
  message: Extract<Message, { type: 'appendAccepted' }>,
): string | null {
  if (raft.role !== 'leader' || message.term !== raft.currentTerm || message.matchIndex <= raft.lastIndex)
    return null
  return `the peer acknowledged index ${message.matchIndex}, but the log ends at ${raft.lastIndex}`
}

function validateEntries({ previousTerm, entries, term }: AppendRequest): string | null {
  let before = previousTerm
  if (before > term) return "the append's previous term is greater than the sender's term"
  for (const entry of entries) {
    if (entry.term < before || entry.term > term || entry.term === 0)
      return 'the append has entries with terms out of order'
    if (entry.configuration?.voters.length === 0) return 'the append has a configuration without voters'
    before = entry.term
  }
  return null
}

function validateIndexes(message: Message): string | null {
  return greatestIndexOf(message) > limits.logIndexMax ? 'log index is out of range' : null
}

function greatestIndexOf(message: Message): number {
  switch (message.type) {
    case 'voteRequest':
      return Math.max(message.lastIndex, message.lastTerm)
    case 'appendRequest':
      return Math.max(message.previousIndex + message.entries.length, message.commitIndex)
    case 'appendAccepted':
      return message.matchIndex
    case 'appendRejected':
      return Math.max(message.rejectedIndex, message.hintIndex, message.hintTerm)
    case 'voteReply':
    case 'timeoutNow':
    case 'termNotice':
      return 0
  }
}
