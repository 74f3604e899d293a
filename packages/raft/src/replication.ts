// Implements the leader's sending side of log replication (dissertation 3.5, 10.2.1).
import type { ReplicaId } from './configuration.ts'
import type { EntryMeta } from './entry.ts'
import { PROBE_RETRY_MS, SNAPSHOT_RETRY_MS } from './limits.ts'
import {
  becomeProbe,
  becomeSnapshot,
  recordContact,
  isRecentlyActive,
  recordInflight,
  setNextIndex,
  windowIsFull,
} from './progress.ts'
import type { Inflight, Progress } from './progress.ts'
import { send } from './raft-state.ts'
import type { RaftState } from './raft-state.ts'
import type { LeaderState } from './role.ts'
import { added } from './outbox.ts'

export function sendAppendsToAll(replica: RaftState, leader: LeaderState): void {
  for (const [peer, progress] of leader.progress) sendAppends(replica, peer, progress)
}

/** Sends as many appends as the peer's progress state currently allows. */
export function sendAppends(replica: RaftState, peer: ReplicaId, progress: Progress): void {
  const { state } = progress
  switch (state.kind) {
    case 'snapshot':
      return
    case 'probe':
      if (!state.asked) probe(replica, peer, progress, true)
      return
    case 'replicate':
      fillWindow(replica, peer, progress, state.inflight)
  }
}

/** Retries appends that may have been lost. Called on every tick, because a loss can only be detected by timeout. */
export function retryAppends(replica: RaftState, leader: LeaderState): void {
  for (const [peer, progress] of leader.progress) {
    const { state } = progress
    const lastTraffic = Math.max(progress.appendSentAt, progress.appendAnsweredAt)
    // Retry less often if the peer does not even answer heartbeats, because it may be down for a long time.
    const live = isRecentlyActive(progress, replica.now, replica.limits)
    const timeoutMs = live ? PROBE_RETRY_MS : replica.limits.electionTimeoutMsMax
    if (state.kind === 'snapshot' || replica.now - lastTraffic < timeoutMs) continue
    if (state.kind === 'probe') {
      // Only the first probe carries entries. Retries send an empty append, which tests the same log position.
      probe(replica, peer, progress, !state.asked)
    } else if (state.inflight.appends.length === 0) {
      sendAppends(replica, peer, progress)
    } else {
      // The peer's disk may just be slow, so send an empty append that follows the last entry sent. Entries are resent only if the peer
      // rejects it.
      sendAppend(replica, peer, progress, [])
    }
  }
}

/** Handles the host's report that an append's payloads were compacted before it could be sent. */
export function appendUnavailable(replica: RaftState, leader: LeaderState, peer: ReplicaId): void {
  const progress = leader.progress.get(peer)
  if (progress === undefined || progress.state.kind === 'snapshot') return
  requestSnapshot(replica, peer, progress)
}

export function snapshotSent(replica: RaftState, leader: LeaderState, peer: ReplicaId, index: number): void {
  const progress = leader.progress.get(peer)
  if (progress?.state.kind !== 'snapshot') return
  recordContact(progress, replica.now)
  const nextIndex = Math.max(progress.matchIndex, Math.min(index, replica.log.lastIndex)) + 1
  becomeProbe(progress, nextIndex)
  sendAppends(replica, peer, progress)
}

export function snapshotFailed(replica: RaftState, leader: LeaderState, peer: ReplicaId): void {
  const progress = leader.progress.get(peer)
  if (progress?.state.kind !== 'snapshot') return
  progress.snapshotAllowedAt = replica.now + SNAPSHOT_RETRY_MS
  becomeProbe(progress, progress.matchIndex + 1)
  sendAppends(replica, peer, progress)
}

function probe(replica: RaftState, peer: ReplicaId, progress: Progress, withEntries: boolean): void {
  if (progress.nextIndex <= replica.log.compactedIndex) {
    requestSnapshot(replica, peer, progress)
    return
  }
  const { limits, log } = replica
  sendAppend(
    replica,
    peer,
    progress,
    withEntries ? log.entriesFrom(progress.nextIndex, limits.appendBytes) : [],
  )
  progress.state = { kind: 'probe', asked: true }
}

function fillWindow(replica: RaftState, peer: ReplicaId, progress: Progress, inflight: Inflight): void {
  const { limits, log } = replica
  while (progress.nextIndex <= log.lastIndex && !windowIsFull(inflight, limits)) {
    if (progress.nextIndex <= log.compactedIndex) {
      requestSnapshot(replica, peer, progress)
      return
    }
    // Limit the append to the free space in the window. Otherwise the last append could overshoot the window by its whole size.
    const bytesMax = Math.min(limits.appendBytes, limits.inflightBytes - inflight.bytes)
    const entries = log.entriesFrom(progress.nextIndex, bytesMax)
    sendAppend(replica, peer, progress, entries)
    let bytes = 0
    for (const entry of entries) bytes += entry.bytes
    setNextIndex(progress, progress.nextIndex + entries.length)
    recordInflight(inflight, progress.nextIndex - 1, bytes)
  }
}

function sendAppend(
  replica: RaftState,
  peer: ReplicaId,
  progress: Progress,
  entries: readonly EntryMeta[],
): void {
  const { log } = replica
  const previousIndex = progress.nextIndex - 1
  const previousTerm = log.termAt(previousIndex)
  if (previousTerm === null) {
    requestSnapshot(replica, peer, progress)
    return
  }
  progress.appendSentAt = replica.now
  progress.sentIndex = Math.max(progress.sentIndex, previousIndex + entries.length)
  send(replica, peer, {
    type: 'appendRequest',
    term: replica.currentTerm,
    previousIndex,
    previousTerm,
    entries,
    commitIndex: replica.commitIndex,
  })
}

/**
 * Requests one snapshot for a peer whose next entries have been compacted. Does nothing while the peer is unresponsive, or during the delay
 * after a failed snapshot.
 */
function requestSnapshot(replica: RaftState, peer: ReplicaId, progress: Progress): void {
  const { log } = replica
  if (replica.now < progress.snapshotAllowedAt || !isRecentlyActive(progress, replica.now, replica.limits))
    return
  becomeSnapshot(progress)
  // After installing the snapshot, the peer acknowledges its own commit index, which can be anywhere in this leader's log. Raise
  // `sentIndex` so that the acknowledgement is accepted.
  progress.sentIndex = log.lastIndex
  replica.out.snapshotWanted = added(replica.out.snapshotWanted, peer)
}
