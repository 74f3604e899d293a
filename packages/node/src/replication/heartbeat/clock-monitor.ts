// Decides whether the monotonic clock can be trusted to measure the age of a heartbeat (docs/internals/time.md, "Leases"; D6).
//
// A node cannot notice in time that a hypervisor has stopped both clocks. `CLOCK_BOOTTIME` stops too, the time is not counted as stolen,
// the machine's generation id changes only when a saved state is loaded, and a read can arrive before any message from a peer.
import { limits } from '@quorate/protocol'
import type { Clock } from '@quorate/runtime'

/**
 * Maximum drift in ms between the wall and monotonic clocks since a heartbeat was sent. With more drift, the heartbeat's confirmation
 * neither grants a lease nor bounds the age of a stale read.
 */
const CLOCK_DRIFT_MS_MAX = 50

/**
 * Two events void all of a node's leases until a later heartbeat is confirmed:
 * - a process stall
 * - drift between the wall and monotonic clocks (the machine was suspended, or a clock was set)
 *
 * Every read checks for both, because after a stall a read may run before any timer does.
 *
 * A hypervisor that stops both clocks at once is undetectable (docs/internals/time.md, "A virtual machine whose clocks stand still").
 * The age of a stale read then omits the pause until a fresh heartbeat is answered, or until `maxAge` has passed again.
 */
export class ClockMonitor {
  readonly #clock: Clock
  #tickedAt = -Infinity
  #stalledAt = -Infinity
  #driftedAt = -Infinity
  /** Minimum and maximum offset between wall and monotonic time since drift was last detected. */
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

  /** Returns the monotonic time in ms at which leases were last voided. Heartbeats sent up to that time grant no lease. */
  leaseVoidedAt(): number {
    this.check()
    return Math.max(this.#stalledAt, this.#driftedAt)
  }

  /** Returns `age` (in ms), or null if the monotonic clock may have been paused during that interval. */
  trustedAge(age: number): number | null {
    this.check()
    return this.#clock.monotonicMs() - age > this.#driftedAt ? age : null
  }

  /**
   * Compares the clocks. Also called before each heartbeat, whose confirmation is valid only if the clocks have agreed since it was sent.
   */
  check(): void {
    const now = this.#clock.monotonicMs()
    const offset = this.#clock.wallMs() - now
    this.#offsetMin = Math.min(this.#offsetMin, offset)
    this.#offsetMax = Math.max(this.#offsetMax, offset)
    // A tick is due every heartbeat interval, and may be one interval late before it is treated as a stall.
    if (now - this.#tickedAt > 2 * limits.heartbeatMs) this.#stalledAt = now
    if (this.#offsetMax - this.#offsetMin <= CLOCK_DRIFT_MS_MAX) return
    this.#driftedAt = now
    this.#offsetMin = offset
    this.#offsetMax = offset
  }
}
