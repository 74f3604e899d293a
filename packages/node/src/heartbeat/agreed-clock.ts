// Reads what the wall clocks of some nodes agree on, for all groups that these nodes share.
import type { AgreedTime } from './log-clock.ts'

/**
 * How long the agreed time is carried forward, ms. Every request, entry and answer reads it, and only a heartbeat or a step of this node's
 * wall clock brings anything new.
 */
const AGREED_MS = 10

export class AgreedClock {
  readonly #compute: () => AgreedTime | null
  /** What a majority agreed on, and when that was computed (monotonic ms). */
  #time: AgreedTime | null = null
  #computedAt = -Infinity
  /** The same, carried forward. One object for all reads. */
  readonly #carried = { reached: 0, atMost: 0 }

  constructor(compute: () => AgreedTime | null) {
    this.#compute = compute
  }

  /** Returns the agreed time at `now` (monotonic ms), from clocks that were looked at up to `AGREED_MS` ago. Valid until the next call. */
  read(now: number): AgreedTime | null {
    if (now - this.#computedAt >= AGREED_MS) {
      this.#time = this.#compute()
      this.#computedAt = now
    }
    if (this.#time === null) return null
    const passed = now - this.#computedAt
    this.#carried.reached = this.#time.reached + passed
    this.#carried.atMost = this.#time.atMost + passed
    return this.#carried
  }
}
