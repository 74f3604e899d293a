// Schedules an idle node's heartbeats. They are infrequent and aligned with the peers' heartbeats, so that each node wakes up once for all
// of them.
//
// When no replica has been stepped for a second, the node allows a delayed acknowledgement of its heartbeats. The peer then answers within
// its own next heartbeat, which halves the number of frames. When all nodes allow that, they are idle. They send a heartbeat every 200 ms,
// and announce that the next one may take 250 ms. Receivers treat such a heartbeat and its answer as arriving up to 200 ms late, but never
// in the future, so the core's timeouts need no change. A node whose heartbeat is nearly due sends it on receiving a peer's, so all nodes
// wake together. The cost is that a silent leader is replaced a little later. A read or write on any node wakes all nodes with the next
// heartbeat.
import { limits } from '@quorate/protocol'

/** An idle node sends heartbeats on the first tick after this delay, which is about one tick before its peers expect them at the latest. */
const DUE_MS = limits.idleHeartbeatMs - 1.5 * limits.heartbeatMs

/** Invariant: heartbeats are skipped only after the longer idle interval has been announced to every peer. */
export class IdleHeartbeatSchedule {
  readonly #now: () => number
  #lastSentAt = -Infinity
  #announced = false

  /** `now` returns monotonic time in ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  /** True while peers expect heartbeats at the longer idle interval. */
  get isAnnounced(): boolean {
    return this.#announced
  }

  /** Called after heartbeats are sent. `isAnnounced` is true if all of them announced the longer idle interval. */
  heartbeatsSent(isAnnounced: boolean): void {
    this.#lastSentAt = this.#now()
    this.#announced = isAnnounced
  }

  /** Returns to the normal interval. Called when a peer appears that has not received the idle announcement. */
  end(): void {
    this.#announced = false
  }

  /** True if this tick does not need to send heartbeats. */
  get canSkipHeartbeat(): boolean {
    return this.#announced && this.#now() - this.#lastSentAt < DUE_MS
  }

  /** True if this node's heartbeats are due soon enough to be sent early, in response to an idle peer's heartbeat. */
  get isNearlyDue(): boolean {
    return this.#announced && this.#now() - this.#lastSentAt >= limits.idleHeartbeatMs / 2
  }
}
