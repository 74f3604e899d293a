// A session of one shard, as its client knows it: gives operations their names, and tracks which names are used up.
import { type SessionGrant, type SessionId, limits } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'
import { SESSION_UNUSED_MS_MAX } from '../limits.ts'
import type { LogTime } from '../time/not-after.ts'

export class Session {
  readonly id: SessionId
  /** Shown to each node before the session is used there; null as long as none came, as to a client without a token. */
  grant: SessionGrant | null
  /** Operations up to this sequence are answered or given up. They are not sent again, so the shard may forget their answers. */
  ackedUpTo = 0
  /** Whether the shard no longer knows the session, or may soon forget it: then it gives no more names. */
  expired = false
  /** The log time that was last heard under this session, for the first request to a group that has told none itself. */
  time: LogTime
  /**
   * When the newest request that the shard is known to have applied left, by both clocks of this process: the monotonic clock may stand
   * still while the machine sleeps, and the wall clock may be set.
   */
  readonly #used = { monotonicMs: Number.NEGATIVE_INFINITY, wallMs: 0 }
  readonly #clock: Clock
  #lastSequence = 0
  /** 1 for each sequence above `ackedUpTo` that is used up. The index is the sequence modulo the window, so no two of them share one. */
  readonly #finished = new Uint8Array(limits.sessionWindow)

  constructor(id: SessionId, time: LogTime, clock: Clock, grant: SessionGrant | null = null) {
    this.id = id
    this.grant = grant
    this.time = time
    this.#clock = clock
    this.used(time.sentAt)
  }

  /** Notes that the shard applied a request of this session that left at `sentAt`, monotonic ms. */
  used(sentAt: number): void {
    if (sentAt <= this.#used.monotonicMs) return
    this.#used.monotonicMs = sentAt
    this.#used.wallMs = this.#clock.wallMs() - (this.#clock.monotonicMs() - sentAt)
  }

  /** Whether the shard may have forgotten the session, or be about to. */
  get mayHaveExpired(): boolean {
    const monotonicMs = this.#clock.monotonicMs() - this.#used.monotonicMs
    const wallMs = this.#clock.wallMs() - this.#used.wallMs
    return Math.max(monotonicMs, wallMs) >= SESSION_UNUSED_MS_MAX
  }

  /** Takes the next `count` sequences and returns the first; null while the window above `ackedUpTo` has no room for them. */
  take(count: number = 1): number | null {
    if (this.expired || this.#lastSequence - this.ackedUpTo + count > limits.sessionWindow) return null
    const first = this.#lastSequence + 1
    this.#lastSequence += count
    return first
  }

  /** Marks `count` sequences from this one on as used up: their operation is answered, or given up for good. */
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
