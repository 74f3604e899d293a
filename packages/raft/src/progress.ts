// Implements the leader's view of one peer (dissertation 10.2.1; the states probe, replicate and snapshot are those of etcd-io/raft).
import { violated } from './invariant.ts'
import type { RaftLimits } from './limits.ts'

export interface Progress {
  /** The highest index known to be durable at the peer. Only grows within a term; at most the leader's lastIndex. */
  matchIndex: number
  /** The highest index that this leader has sent to the peer in this term. Acknowledgements beyond it are ignored (B3). */
  sentIndex: number
  /** The next entry to send. Always above matchIndex (B5). */
  nextIndex: number
  state: ProgressState
  /** When the peer's last message in this term arrived. Initially, the time at which the leader started tracking the peer. */
  heardAt: number
  /**
   * False until the peer's first message arrives. CheckQuorum accepts the initial `heardAt`, but promoting a learner requires real contact.
   */
  heard: boolean
  /**
   * The newest read round that the peer confirmed in this term. Round numbers are never reused; otherwise an old confirmation could
   * release a new read (D2).
   */
  confirmedRound: number
  /** The send time of the newest heartbeat that the peer confirmed. Leases are measured from this time (docs/internals/time.md). */
  confirmedSentAt: number
  /** When the last append was sent, and when the last response arrived. The retry timer runs from the later of the two. */
  appendSentAt: number
  appendAnsweredAt: number
  /** The earliest time at which the leader may request a snapshot for the peer. */
  snapshotAllowedAt: number
}

export type ProgressState =
  /** The leader does not know how far the logs match, so it sends one append at a time. `asked` is true while that append is in flight. */
  | { readonly kind: 'probe'; asked: boolean }
  /** The logs match, so the leader pipelines appends: `nextIndex` advances without waiting for responses, until the window is full. */
  | { readonly kind: 'replicate'; readonly inflight: Inflight }
  /** The entries that the peer needs have been compacted, so the host is sending a snapshot. */
  | { readonly kind: 'snapshot' }

/** The appends in flight to a peer, oldest first. */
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

/**
 * Returns true if no more appends may be sent. The first append is allowed regardless of its size; otherwise one large entry would block
 * the peer forever.
 */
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
