// The client side of a session with one shard. Assigns sequence numbers to writes, and tracks which of them have finished.
import { type SessionGrant, type SessionId, limits } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'
import { SESSION_UNUSED_MS_MAX } from '../limits.ts'
import type { LogTime } from '../time/not-after.ts'

/** A write that has ended as `unknown`. It may take effect until the monotonic time `until`, unless the shard learns that it is acknowledged. */
export interface Abandoned {
  readonly session: Session
  readonly sequence: number
  readonly until: number
}

export class Session {
  readonly id: SessionId
  /**
   * Proof of ownership, sent to each node before the session is used there. Null if no grant was received, for example by a client without
   * a token.
   */
  grant: SessionGrant | null
  /** All operations up to this sequence number are answered or abandoned. They are never resent, so the shard may discard their answers. */
  ackedUpTo: number
  /** Whether the session has expired on the shard, or soon may. An expired session assigns no more sequence numbers. */
  expired = false
  /** Whether the shard's log has refused the session, so that none of its writes can take effect any more. */
  hasEnded = false
  /**
   * The latest log time received in this session. Used as a fallback for the first request to a group that has not reported its own log
   * time.
   */
  time: LogTime
  /**
   * The send time of the latest request that the shard is known to have applied. Both clocks are recorded, because the monotonic clock may
   * stop while the machine sleeps, and the wall clock may be adjusted.
   */
  readonly #used = { monotonicMs: Number.NEGATIVE_INFINITY, wallMs: 0 }
  readonly #clock: Clock
  #lastSequence: number
  /**
   * A ring buffer with a 1 for each finished sequence number above `ackedUpTo`. The index is the sequence number modulo the window size, so
   * entries never collide.
   */
  readonly #finished = new Uint8Array(limits.sessionWindow)

  constructor(
    id: SessionId,
    time: LogTime,
    clock: Clock,
    grant: SessionGrant | null = null,
    lastSequence: number = 0,
  ) {
    this.id = id
    this.ackedUpTo = lastSequence
    this.#lastSequence = lastSequence
    this.grant = grant
    this.time = time
    this.#clock = clock
    this.used(time.sentAt)
  }

  /** Records that the shard applied a request of this session. `sentAt` is the request's send time in monotonic ms. */
  used(sentAt: number): void {
    if (sentAt <= this.#used.monotonicMs) return
    this.#used.monotonicMs = sentAt
    this.#used.wallMs = this.#clock.wallMs() - (this.#clock.monotonicMs() - sentAt)
  }

  /** Whether the session has been idle for so long that the shard may have expired it, or soon will. */
  get mayHaveExpired(): boolean {
    const monotonicMs = this.#clock.monotonicMs() - this.#used.monotonicMs
    const wallMs = this.#clock.wallMs() - this.#used.wallMs
    return Math.max(monotonicMs, wallMs) >= SESSION_UNUSED_MS_MAX
  }

  hasRoomFor(count: number): boolean {
    return !this.expired && this.#lastSequence - this.ackedUpTo + count <= limits.sessionWindow
  }

  /** Reserves the next `count` sequence numbers and returns the first, or null if they do not fit in the window above `ackedUpTo`. */
  take(count: number = 1): number | null {
    if (!this.hasRoomFor(count)) return null
    const first = this.#lastSequence + 1
    this.#lastSequence += count
    return first
  }

  /** Marks `count` sequence numbers, starting at `sequence`, as finished: their operation was answered or permanently abandoned. */
  finish(sequence: number, count: number = 1): void {
    for (let at = sequence; at < sequence + count; at += 1) this.#finished[at % limits.sessionWindow] = 1
    for (;;) {
      const next = (this.ackedUpTo + 1) % limits.sessionWindow
      if (this.#finished[next] === 0) return
      this.#finished[next] = 0
      this.ackedUpTo += 1
    }
  }
}
