// Detects when a node has been idle for a while. No request is waiting for heartbeat answers then, so peers may piggyback their answers on
// their own next heartbeats.

/**
 * A node becomes idle after this long without activity. One read per second therefore keeps leases and staleness bounds as fresh as under
 * load.
 */
const IDLE_MS = 1_000

export class IdleDetector {
  #activityCount = 0
  #seen = -1
  #since = 0

  /** Increases with every activity. While the value stays the same, no replica has changed. */
  get activityCount(): number {
    return this.#activityCount
  }

  /** Called when a replica is stepped, or when a read checks the replica's staleness or the leader's lease. */
  recordActivity(): void {
    this.#activityCount += 1
  }

  /** True if there has been no activity for `IDLE_MS`. Called at each heartbeat. `now` is monotonic time in ms. */
  isIdle(now: number): boolean {
    if (this.#seen !== this.#activityCount) this.#since = now
    this.#seen = this.#activityCount
    return now - this.#since >= IDLE_MS
  }
}
