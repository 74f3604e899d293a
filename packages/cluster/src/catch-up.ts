// Decides when a learner holds enough of the log to become a voter (rule 9), by rounds as in the Raft dissertation, 4.2.1. The voters that
// stay in the group are measured in the same way.
//
// The rounds do not show whether the learner still runs. The Raft core therefore promotes only a learner that has answered within the
// CheckQuorum time (packages/raft/src/configuration-change.ts).
import { limits } from '@quorate/protocol'

/** The maximum duration of the final catch-up round. A learner that is this close to the leader would not delay commits as a voter. */
export const CATCH_UP_ROUND_MS: number = limits.electionTimeoutMsMin

/**
 * The progress of one learner, as its leader sees it. A round ends when the learner holds everything that was committed when the round
 * began. The learner is caught up if its last round was short and the present one has not taken too long yet.
 */
export class CatchUpTracker {
  #targetIndex: number | null = null
  #roundStartedAt = 0
  #caughtUp = false

  /**
   * Called at each tick of the leader; `matchIndex` is what the learner has acknowledged as durable. Returns true if the learner is caught
   * up.
   */
  observe(matchIndex: number, commitIndex: number, now: number): boolean {
    const elapsedMs = now - this.#roundStartedAt
    if (this.#targetIndex === null || matchIndex >= this.#targetIndex) {
      this.#caughtUp = this.#targetIndex !== null && elapsedMs <= CATCH_UP_ROUND_MS
      this.#targetIndex = commitIndex
      this.#roundStartedAt = now
    } else if (elapsedMs > CATCH_UP_ROUND_MS) this.#caughtUp = false
    return this.#caughtUp
  }
}
