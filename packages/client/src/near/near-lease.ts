// The client side of a near cache lease. Tracks how long the client may serve the keys that one leader granted over one connection.
import { type GroupId, limits } from '@quorate/protocol'
import type { ClientRuntime } from '../runtime.ts'

/** When a request was sent, on both the monotonic clock and the wall clock. */
export interface SendTime {
  /** Monotonic time in ms. */
  readonly sentAt: number
  readonly sentAtWall: number
}

export class NearLease {
  readonly id: number
  readonly group: GroupId
  /** The number of near cache hits since the last renewal request. */
  reads = 0
  /** How many of `reads` were reads of tag state. */
  stateReads = 0
  /** The leader's log time in the latest grant or renewal. */
  leaderTime = 0
  /** The send time of the latest confirmed request. The lease is measured from sending, because the response may be delayed arbitrarily. */
  #sentAt = -Infinity
  #sentAtWall = -Infinity
  #hasEnded = false

  constructor(id: number, group: GroupId) {
    this.id = id
    this.group = group
  }

  /**
   * Records a grant or renewal. This also revives an expired lease, which is safe because the connection has already delivered all earlier
   * invalidations.
   */
  renew({ sentAt, sentAtWall }: SendTime, leaderTime: number): void {
    if (this.#hasEnded || sentAt <= this.#sentAt) return
    this.#sentAt = sentAt
    this.#sentAtWall = sentAtWall
    this.leaderTime = leaderTime
  }

  end(): void {
    this.#hasEnded = true
    this.#sentAt = -Infinity
  }

  /**
   * Returns the time in ms since the latest confirmed request was sent, or Infinity once the lease has ended. Uses the clock that has
   * advanced more, because the monotonic clock stops while the machine sleeps and the wall clock can be set back.
   */
  ageAt(now: number, wallMs: number): number {
    return Math.max(now - this.#sentAt, wallMs - this.#sentAtWall)
  }

  isValid(clock: ClientRuntime['clock']): boolean {
    return this.ageAt(clock.monotonicMs(), clock.wallMs()) < limits.nearTrustMs
  }
}
