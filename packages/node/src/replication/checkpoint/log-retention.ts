// Decides how long a leader retains its log for a snapshot's receiver: until the receiver has also caught up with the entries written
// during the transfer.
//
// The leader gives up and starts a new snapshot after ten minutes, or when that log exceeds both 1 GiB and a third of the space that was
// free. A new leader does not know what its predecessor kept, so a learner may need a second snapshot.
import type { Storage } from '@quorate/storage'
import type { ReplicaHost } from '../group/host.ts'
import type { Replica } from '../group/replica.ts'
import { fixed } from '../../base/settings.ts'

/** Maximum time for which the log after a snapshot is retained for the snapshot's receiver (docs/internals/storage.md). */
export const SNAPSHOT_RETENTION_MS = 600_000
/** Up to 1 GiB of log is always retained for a snapshot's receiver, and more if the disk has space. */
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
 * Prevents a snapshot loop. A snapshot contains the state as of its start. If the later log were deleted as soon as the transfer ended, the
 * receiver would need another snapshot before it could acknowledge anything, and this could repeat forever.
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
   * Returns true if the log since `start` has been retained for `SNAPSHOT_RETENTION_MS` or takes too much space, so that the snapshot must
   * be abandoned for a newer one. The limits are generous, because under steady writes a newer snapshot would take just as long.
   */
  exceedsLimit(start: RetentionStart): boolean {
    if (this.#host.now() - start.at >= SNAPSHOT_RETENTION_MS) return true
    const held = this.#host.journal.bytesWritten - start.logBytes
    return held >= SNAPSHOT_RETENTION_BYTES && !this.#storage.hasHeadroomAfter(held)
  }

  /** Records that the peer has installed a snapshot up to `index`, and needs the log after that index. */
  installed(peer: number, start: RetentionStart, index: number): void {
    this.#followers.set(peer, { start, matchIndex: index, advancedAt: this.#host.now() })
  }

  has(peer: number): boolean {
    return this.#followers.has(peer)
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
