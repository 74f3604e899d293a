// Decides how long a leader keeps its log for the receiver of a snapshot: until that has also caught up with what was written meanwhile.
import type { Storage } from '@quorate/storage'
import type { ReplicaHost } from '../group/host.ts'
import type { Replica } from '../group/replica.ts'
import { fixed } from '../settings.ts'

/** The log behind a snapshot is kept for its receiver for at most this long (docs/internals/storage.md). */
export const SNAPSHOT_HOLD_MS = 600_000
/** 1 GiB of that log is kept in any case, more if there is room. */
export const SNAPSHOT_HOLD_BYTES = 1_073_741_824

/** When a snapshot began, and how much had been written to the log by then. */
export interface HoldStart {
  readonly at: number
  readonly logBytes: number
}

interface Follower {
  readonly began: HoldStart
  matchIndex: number
  advancedAt: number
}

/**
 * An installed snapshot shows the state of the time at which it began. If the log since then were deleted as soon as the snapshot ends, the
 * receiver would need another snapshot before it could acknowledge anything; if that took as long, it would need yet another one, for ever
 * (snapshot loop).
 */
export class LogHold {
  readonly #host: ReplicaHost
  readonly #replica: Replica
  readonly #storage: Pick<Storage, 'hasRoomBeside'>
  readonly #followers = new Map<number, Follower>()

  constructor(host: ReplicaHost, replica: Replica, storage: Pick<Storage, 'hasRoomBeside'>) {
    this.#host = host
    this.#replica = replica
    this.#storage = storage
  }

  begin(): HoldStart {
    return { at: this.#host.now(), logBytes: this.#host.journal.bytesWritten }
  }

  /**
   * Returns true if the log since `began` may be kept no longer, for any receiver; a new snapshot then begins further on. Under steady
   * writes that one would take as long again. A snapshot that advances is therefore given up only if its log needs too much space, or after
   * `SNAPSHOT_HOLD_MS`.
   */
  isTooLong(began: HoldStart): boolean {
    if (this.#host.now() - began.at >= SNAPSHOT_HOLD_MS) return true
    const held = this.#host.journal.bytesWritten - began.logBytes
    return held >= SNAPSHOT_HOLD_BYTES && !this.#storage.hasRoomBeside(held)
  }

  /** Notes that the peer has installed a snapshot up to `index`, and needs the log after it. */
  installed(peer: number, began: HoldStart, index: number): void {
    this.#followers.set(peer, { began, matchIndex: index, advancedAt: this.#host.now() })
  }

  forget(peer: number): void {
    this.#followers.delete(peer)
  }

  clear(): void {
    this.#followers.clear()
  }

  /** The lowest index acknowledged by the receivers that are still catching up; Infinity if there are none. */
  get matchIndexMin(): number {
    let least = Infinity
    for (const [peer, follower] of this.#followers)
      if (this.#isOver(peer, follower)) this.#followers.delete(peer)
      else least = Math.min(least, follower.matchIndex)
    return least
  }

  #isOver(peer: number, follower: Follower): boolean {
    const matchIndex = this.#replica.raft.matchIndexOf(peer)
    if (matchIndex === null || this.isTooLong(follower.began)) return true
    if (matchIndex > follower.matchIndex) {
      follower.matchIndex = matchIndex
      follower.advancedAt = this.#host.now()
    }
    return this.#host.now() - follower.advancedAt > fixed.snapshotSilentMs
  }
}
