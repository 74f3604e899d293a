// Reads what the wall clocks of some nodes agree on, for all groups that these nodes share.
import type { QuorumTime } from './log-clock.ts'

/**
 * How long the agreed time is carried forward, ms. Every request, entry and answer reads it, and only a heartbeat or a step of this node's
 * wall clock brings anything new.
 */
const CACHE_MS = 10

export class QuorumClock {
  readonly #compute: () => QuorumTime | null
  /** What a majority agreed on, and when that was computed (monotonic ms). */
  #time: QuorumTime | null = null
  #computedAt = -Infinity
  /** The same, carried forward. One object for all reads. */
  readonly #extrapolated = { reached: 0, atMost: 0 }

  constructor(compute: () => QuorumTime | null) {
    this.#compute = compute
  }

  /** Returns the agreed time at `now` (monotonic ms), from clocks that were looked at up to `CACHE_MS` ago. Valid until the next call. */
  read(now: number): QuorumTime | null {
    if (now - this.#computedAt >= CACHE_MS) {
      this.#time = this.#compute()
      this.#computedAt = now
    }
    if (this.#time === null) return null
    const elapsedMs = now - this.#computedAt
    this.#extrapolated.reached = this.#time.reached + elapsedMs
    this.#extrapolated.atMost = this.#time.atMost + elapsedMs
    return this.#extrapolated
  }
}
