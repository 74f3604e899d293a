// Tells whether the monotonic clock can be trusted with the age of a heartbeat (docs/internals/time.md, "Leases"; D6).
import { limits } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'

/**
 * Ms by which wall and monotonic clock may drift apart after a heartbeat left. Beyond, its confirmation gives neither a lease nor an age.
 */
const CLOCK_DRIFT_MS_MAX = 50

/**
 * One per node. Two things end all leases until a later heartbeat is confirmed: a stall of this process, and a disagreement of its two
 * clocks (the machine was suspended, or a clock was set). Each read looks for both, as no timer runs between a stall and the read right
 * behind it. Nothing can notice a hypervisor that stops both clocks at once (docs/internals/time.md, "A virtual machine whose clocks stand
 * still").
 */
export class ClockMonitor {
  readonly #clock: Clock
  #tickedAt = -Infinity
  #stalledAt = -Infinity
  #driftedAt = -Infinity
  /** Least and greatest difference between wall and monotonic time since the clocks last disagreed. */
  #offsetMin = Infinity
  #offsetMax = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Called whenever the node's timer runs. */
  ticked(): void {
    this.check()
    this.#tickedAt = this.#clock.monotonicMs()
  }

  /** Returns a moment in monotonic ms: heartbeats that left up to then can give no lease. */
  leaseVoidedAt(): number {
    this.check()
    return Math.max(this.#stalledAt, this.#driftedAt)
  }

  /** Returns the age in ms; null if the clock that measured it may have stood still meanwhile. */
  trustedAge(age: number): number | null {
    this.check()
    return this.#clock.monotonicMs() - age > this.#driftedAt ? age : null
  }

  /** Compares the clocks. Also called before each heartbeat: its confirmation counts only if the clocks agreed since it left. */
  check(): void {
    const now = this.#clock.monotonicMs()
    const offset = this.#clock.wallMs() - now
    this.#offsetMin = Math.min(this.#offsetMin, offset)
    this.#offsetMax = Math.max(this.#offsetMax, offset)
    // A tick is due at each heartbeat, and may be one heartbeat late.
    if (now - this.#tickedAt > 2 * limits.heartbeatMs) this.#stalledAt = now
    if (this.#offsetMax - this.#offsetMin <= CLOCK_DRIFT_MS_MAX) return
    this.#driftedAt = now
    this.#offsetMin = offset
    this.#offsetMax = offset
  }
}
