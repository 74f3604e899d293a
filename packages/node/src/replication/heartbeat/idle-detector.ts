// Tells whether a node has had nothing to do for a while. Nobody waits for answers then, so that peers may answer a heartbeat with their
// own next one.

/** Clients that read at least once a second find leases and ages as fresh as under load. */
const IDLE_MS = 1_000

export class IdleDetector {
  #activityCount = 0
  #seen = -1
  #since = 0

  /** Counts disturbances: while the number stays the same, no replica has changed. */
  get activityCount(): number {
    return this.#activityCount
  }

  /** Called when a replica is stepped, or when a read asks how fresh its state or how certain its leader is. */
  recordActivity(): void {
    this.#activityCount += 1
  }

  /** True if nothing has disturbed the node for `IDLE_MS`. Called at each heartbeat; `now` in monotonic ms. */
  isIdle(now: number): boolean {
    if (this.#seen !== this.#activityCount) this.#since = now
    this.#seen = this.#activityCount
    return now - this.#since >= IDLE_MS
  }
}
