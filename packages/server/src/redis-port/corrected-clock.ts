// The wall clock of the Redis port, which converts absolute times itself for direct commands (docs/internals/time.md, "Absolute times").
import { limits } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'

export const CLOCK_CHECK_MS = 250
/** A late heartbeat makes a peer's clock seem up to 600 ms behind, and a right clock must not be corrected for that. */
const TOLERANCE_MS = 2 * limits.clockSkewMs
/** When all clocks step together, the peers' readings show the old time until their next heartbeats. So a difference must last a second. */
const CHECKS_MIN = 5

/**
 * Shows the node's wall clock, or the time of a majority of the nodes if that clock is wrong. Otherwise one node whose clock is ahead would
 * delete a key at `EXPIREAT`.
 */
export class CorrectedClock {
  readonly #clock: Clock
  /** The number of consecutive checks that have found the node's clock wrong. */
  #wrongChecks = 0
  /** The majority's time minus the monotonic time, or null while the node's clock is right. */
  #offsetMs: number | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  readonly now = (): number =>
    this.#offsetMs === null ? this.#clock.wallMs() : Math.floor(this.#clock.monotonicMs() + this.#offsetMs)

  /** The owner calls this every `CLOCK_CHECK_MS`. `aheadMs` is null while no majority reports, and the last correction then stays. */
  check(aheadMs: number | null): void {
    if (aheadMs === null) return
    this.#wrongChecks = Math.abs(aheadMs) > TOLERANCE_MS ? this.#wrongChecks + 1 : 0
    const clock = this.#clock
    this.#offsetMs = this.#wrongChecks < CHECKS_MIN ? null : clock.wallMs() - aheadMs - clock.monotonicMs()
  }
}
