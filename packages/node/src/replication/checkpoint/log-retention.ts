// Decides how long a leader keeps its log for the receiver of a snapshot: until that has also caught up with what was written meanwhile.
import type { Storage } from '@quorate/storage'
import type { ReplicaHost } from '../group/host.ts'
import type { Replica } from '../group/replica.ts'
import { fixed } from '../../base/settings.ts'

/** The log behind a snapshot is kept for its receiver for at most this long (docs/internals/storage.md). */
export const SNAPSHOT_RETENTION_MS = 600_000
/** 1 GiB of that log is kept in any case, more if there is room. */
export const SNAPSHOT_RETENTION_BYTES = 1_073_741_824

/** When a snapshot began, and how much had been written to the log by then. */
export interface RetentionStart {
  readonly at: number
  readonly logBytes: number
}

interface Follower {
  readonly start: RetentionStart
  matchIndex: number
  advancedAt: number
}

/**
 * An installed snapshot shows the state of the time at which it began. If the log since then were deleted as soon as the snapshot ends, the
 * receiver would need another snapshot before it could acknowledge anything; if that took as long, it would need yet another one, for ever
 * (snapshot loop).
 */
export class LogRetention {
  readonly #host: ReplicaHost
  readonly #replica: Replica
  readonly #storage: Pick<Storage, 'hasHeadroomAfter'>
  readonly #followers = new Map<number, Follower>()

  constructor(host: ReplicaHost, replica: Replica, storage: Pick<Storage, 'hasHeadroomAfter'>) {
    this.#host = host
    this.#replica = replica
    this.#storage = storage
  }

  begin(): RetentionStart {
    return { at: this.#host.now(), logBytes: this.#host.journal.bytesWritten }
  }

  /**
   * Returns true if the log since `start` may be kept no longer, for any receiver; a new snapshot then begins further on. Under steady
   * writes that one would take as long again. A snapshot that advances is therefore given up only if its log needs too much space, or after
   * `SNAPSHOT_RETENTION_MS`.
   */
  exceedsLimit(start: RetentionStart): boolean {
    if (this.#host.now() - start.at >= SNAPSHOT_RETENTION_MS) return true
    const held = this.#host.journal.bytesWritten - start.logBytes
    return held >= SNAPSHOT_RETENTION_BYTES && !this.#storage.hasHeadroomAfter(held)
  }

  /** Notes that the peer has installed a snapshot up to `index`, and needs the log after it. */
  installed(peer: number, start: RetentionStart, index: number): void {
    this.#followers.set(peer, { start, matchIndex: index, advancedAt: this.#host.now() })
  }

  forget(peer: number): void {
    this.#followers.delete(peer)
  }

  clear(): void {
    this.#followers.clear()
  }

  /** The lowest index acknowledged by the receivers that are still catching up; Infinity if there are none. */
  get matchIndexMin(): number {
    let min = Infinity
    for (const [peer, follower] of this.#followers)
      if (this.#canRelease(peer, follower)) this.#followers.delete(peer)
      else min = Math.min(min, follower.matchIndex)
    return min
  }

  #canRelease(peer: number, follower: Follower): boolean {
    const matchIndex = this.#replica.raft.matchIndexOf(peer)
    if (matchIndex === null || this.exceedsLimit(follower.start)) return true
    if (matchIndex > follower.matchIndex) {
      follower.matchIndex = matchIndex
      follower.advancedAt = this.#host.now()
    }
    return this.#host.now() - follower.advancedAt > fixed.snapshotSilentMs
  }
}
