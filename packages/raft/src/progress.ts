// Implements the leader's view of one peer (dissertation 10.2.1; the states probe, replicate and snapshot are those of etcd-io/raft).
import { violated } from './invariant.ts'
import type { RaftLimits } from './limits.ts'

export interface Progress {
  /** The highest index known to be durable at the peer. Only grows within a term; at most the leader's lastIndex. */
  matchIndex: number
  /** The highest index that any append of this leadership named to the peer. An acknowledgement beyond it proves nothing (B3). */
  sentIndex: number
  /** The next entry to send. Always above matchIndex (B5). */
  nextIndex: number
  state: ProgressState
  /** When the last message of this term came from the peer. It begins with the moment at which the leader began to watch the peer. */
  heardAt: number
  /** False until a message came. CheckQuorum trusts `heardAt` all the same; a promotion needs a real message. */
  heard: boolean
  /**
   * The newest round that the peer confirmed in this term. Rounds are never reused: an old confirmation would count for a new read (D2).
   */
  confirmedRound: number
  /** When the newest confirmed heartbeat left this host: a lease counts from then (docs/internals/time.md). */
  confirmedSentAt: number
  /** When the last append left, and below when the last answer to one came. Retries depend on both. */
  appendSentAt: number
  appendAnsweredAt: number
  /** No snapshot is wanted for the peer before this moment. */
  snapshotAllowedAt: number
}

export type ProgressState =
  /** The leader does not know where the logs meet and sends one append at a time. `asked`: one is on its way. */
  | { readonly kind: 'probe'; asked: boolean }
  /** The logs meet: `nextIndex` runs ahead of the answers, as far as the window allows. */
  | { readonly kind: 'replicate'; readonly inflight: Inflight }
  /** The log that the peer needs is compacted; the host sends a snapshot. */
  | { readonly kind: 'snapshot' }

/** Appends on their way, oldest first. */
export interface Inflight {
  bytes: number
  readonly appends: { readonly lastIndex: number; readonly bytes: number }[]
}

export function newProgress(nextIndex: number, now: number): Progress {
  return {
    matchIndex: 0,
    sentIndex: 0,
    nextIndex,
    state: { kind: 'probe', asked: false },
    heardAt: now,
    heard: false,
    confirmedRound: 0,
    confirmedSentAt: -Infinity,
    appendSentAt: -Infinity,
    appendAnsweredAt: now,
    snapshotAllowedAt: -Infinity,
  }
}

export function becomeProbe(progress: Progress, nextIndex: number): void {
  progress.state = { kind: 'probe', asked: false }
  setNextIndex(progress, nextIndex)
}

export function becomeReplicate(progress: Progress): void {
  progress.state = { kind: 'replicate', inflight: { bytes: 0, appends: [] } }
  setNextIndex(progress, progress.matchIndex + 1)
}

export function becomeSnapshot(progress: Progress): void {
  progress.state = { kind: 'snapshot' }
}

export function setNextIndex(progress: Progress, nextIndex: number): void {
  progress.nextIndex = nextIndex
  if (nextIndex <= progress.matchIndex) {
    violated('PROGRESS_OUT_OF_RANGE', `nextIndex ${nextIndex}, matchIndex ${progress.matchIndex}`)
  }
}

/** True if no append may leave. The first one always may, whatever its size: otherwise one large entry would block a peer for ever. */
export function windowIsFull(inflight: Inflight, limits: RaftLimits): boolean {
  return inflight.appends.length >= limits.inflightAppends || inflight.bytes >= limits.inflightBytes
}

export function recordInflight(inflight: Inflight, lastIndex: number, bytes: number): void {
  inflight.appends.push({ lastIndex, bytes })
  inflight.bytes += bytes
}

export function releaseInflight(inflight: Inflight, matchIndex: number): void {
  for (let first = inflight.appends[0]; first !== undefined; first = inflight.appends[0]) {
    if (first.lastIndex > matchIndex) return
    inflight.appends.shift()
    inflight.bytes -= first.bytes
  }
}

export function recordContact(progress: Progress, now: number): void {
  progress.heard = true
  progress.heardAt = now
}

export function isRecentlyActive(progress: Progress, now: number, limits: RaftLimits): boolean {
  return progress.heard && now - progress.heardAt < limits.checkQuorumMs
}
