// Says when the next heartbeats of a node at rest leave: seldom, and in one rhythm with its peers, so that each node is woken once for all.
import { limits } from '@quorate/protocol'

/** The first tick behind this moment sends heartbeats, a tick before the longest time that peers were told. */
const DUE_MS = limits.idleHeartbeatMs - 1.5 * limits.heartbeatMs

/** Invariant: heartbeats wait only once every peer was told. */
export class IdleHeartbeatSchedule {
  readonly #now: () => number
  #lastSentAt = -Infinity
  #announced = false

  /** `now`: monotonic ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  /** True while the peers expect heartbeats seldom. */
  get isAnnounced(): boolean {
    return this.#announced
  }

  /** Called when heartbeats have left. `isAnnounced`: each of them said that the next one may take longer. */
  heartbeatsSent(isAnnounced: boolean): void {
    this.#lastSentAt = this.#now()
    this.#announced = isAnnounced
  }

  /** Called when a peer is there that was told nothing yet. */
  end(): void {
    this.#announced = false
  }

  /** True if the heartbeats of this tick may wait. */
  get canSkipHeartbeat(): boolean {
    return this.#announced && this.#now() - this.#lastSentAt < DUE_MS
  }

  /** True if the heartbeats of this node can follow now on one of a peer at rest. */
  get isNearlyDue(): boolean {
    return this.#announced && this.#now() - this.#lastSentAt >= limits.idleHeartbeatMs / 2
  }
}
