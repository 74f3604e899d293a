// Caches the wall clock time on which a set of nodes agree, for all groups that those nodes share.
import type { QuorumTime } from './log-clock.ts'

/**
 * How long the agreed time is extrapolated before it is recomputed. Every request, entry and answer reads it, but only a heartbeat or a
 * jump of the local wall clock can change the result.
 */
const CACHE_MS = 10

export class QuorumClock {
  readonly #compute: () => QuorumTime | null
  /** The time on which a majority agreed, and when it was computed (monotonic, in ms). */
  #time: QuorumTime | null = null
  #computedAt = -Infinity
  /** `#time` extrapolated to the present. All reads reuse this object. */
  readonly #extrapolated = { reached: 0, atMost: 0 }

  constructor(compute: () => QuorumTime | null) {
    this.#compute = compute
  }

  /**
   * Returns the agreed time at `now` (monotonic, in ms), based on a result cached for up to `CACHE_MS`. The returned object is valid until
   * the next call.
   */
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
