// Decides what a queue does with a request that has waited for most of its timeout (docs/internals/backpressure.md, "Late requests").

/**
 * A request is late after this fraction of its timeout. In the order of arrival, an overloaded queue would start every request just before
 * its deadline, and no answer would arrive in time. The rest of the timeout is left for the request itself and for the way back.
 */
const LATE_FRACTION = 0.75

/** With `reorder`, a late request starts when no other waits. A queue that must keep its order uses `drop`, and never starts it. */
export type LatePolicy = 'reorder' | 'drop'

/** Each queue has one instance, and asks it about a request when the request's turn comes. Times are in ms. */
export class LateRule<Policy extends LatePolicy> {
  readonly #policy: Policy
  /** The longest timeout that a request has missed since the backlog began. */
  #missedTimeoutMs = 0

  constructor(policy: Policy) {
    this.#policy = policy
  }

  /**
   * Drops a late request only once a similar or longer timeout was missed, because until then the backlog may be a burst that just fits.
   * If only equal timeouts counted, the requests with slightly longer ones would fill the queue, and start just before their deadlines.
   */
  judge(waitedMs: number, timeoutMs: number): 'start' | 'expired' | Policy {
    if (waitedMs > timeoutMs) {
      this.missed(timeoutMs)
      return 'expired'
    }
    const lateAfterMs = LATE_FRACTION * timeoutMs
    if (waitedMs <= lateAfterMs) return 'start'
    return this.#policy === 'reorder' || this.#missedTimeoutMs > lateAfterMs ? this.#policy : 'start'
  }

  /** Notes a request that has timed out. `judge` notes those that it finds expired. */
  missed(timeoutMs: number): void {
    this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, timeoutMs)
  }

  /** Forgets the missed timeouts. The queue calls this when it has run empty. */
  backlogEnded(): void {
    this.#missedTimeoutMs = 0
  }
}
