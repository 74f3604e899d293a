// Computes L, the leader's reading of the log clock. Wall clock time adjusts L only if the clocks of a majority agree.
//
// Heartbeats bring the voters' wall clocks. Silent nodes and late readings do not count towards the majority. A leader counts a voter's
// last reading for 600 ms, even if the voter has died meanwhile. If two of three clocks are ahead within that time, they are a majority:
// L jumps, and keys expire early.
import { limits } from '@quorate/protocol'

/** Fraction by which the log clock slows down while it is far ahead. Entries then last about a tenth longer, and none expires early. */
const SLEW_RATE = 0.1

/**
 * L, the leader's reading of the log clock, is an anchor plus the monotonic time elapsed since. The initial anchor is the stamp of the last
 * log entry, as of that entry's arrival.
 *
 * - If the majority's clock is ahead, L jumps forward to it.
 * - If L is ahead by more than the tolerated skew, L is held at that bound.
 * - If L was already read more than twice the skew ahead, it keeps running, because holding would freeze it until the majority caught up.
 *   It runs a tenth slower if a majority confirms that it is ahead, so that no shard stays ahead of the others forever.
 *
 * Invariants: `read` never decreases within a term, and `stamp` is never below the last stamp.
 */
export class LogClock {
  /** Monotonic time of the last read, in ms. */
  #readAt = 0
  #anchor = 0
  #since = 0
  #latest = 0

  /**
   * Starts a term. `lastStamp` is the stamp of the last log entry, applied or not. The time elapsed since `stampedAt` (monotonic, in ms) is
   * added, because otherwise the shard's clock would lose that time at every election.
   */
  begin(lastStamp: number, stampedAt: number): void {
    this.#anchor = lastStamp
    this.#since = stampedAt
    this.#latest = lastStamp
    this.#readAt = stampedAt
  }

  /** Returns the log clock at `now` (monotonic, in ms). It never goes back, so it also stamps entries. `agreed` is null if no majority has reported its clocks recently. */
  read(now: number, agreed: QuorumTime | null): number {
    let time = this.#anchor + (now - this.#since)
    if (agreed !== null) {
      const { reached, atMost } = agreed
      if (reached > time) this.#anchor += reached - time
      else if (this.#latest > atMost + 2 * limits.clockSkewMs)
        this.#anchor -= (now - this.#readAt) * SLEW_RATE
      else this.#clamp(time, reached + limits.clockSkewMs)
      time = this.#anchor + (now - this.#since)
    }
    this.#readAt = now
    this.#latest = Math.max(this.#latest, Math.floor(time))
    return this.#latest
  }

  /**
   * Keeps the log clock from advancing past `end`, without moving it backwards. It may already have been read beyond `end`:
   * - By a little, because this leader's clock runs fast and each heartbeat corrects `end` downwards. The log clock then pauses, so that
   *   the error does not accumulate.
   * - By a lot, because clocks were wrong. The log clock then keeps running.
   */
  #clamp(time: number, end: number): void {
    if (time <= end || this.#latest > end + limits.clockSkewMs) return
    this.#anchor -= time - Math.max(end, this.#latest)
  }

  /**
   * Returns how far the log clock is ahead of `wallMs`, without advancing it. A lead that `read` would remove by pausing counts as 0, so
   * that absolute times stay exact while the clocks are right.
   */
  leadOver(wallMs: number, now: number): number {
    if (this.#latest <= wallMs + 2 * limits.clockSkewMs) return 0
    const time = this.#anchor + (now - this.#since) - (now - this.#readAt) * SLEW_RATE
    return Math.floor(Math.max(this.#latest, time) - wallMs)
  }
}

/**
 * Lower and upper bounds on the time, according to the wall clocks of a group's voters. The bounds are equal if the number of voters is odd
 * and all have reported.
 */
export interface QuorumTime {
  /** The latest time that a majority has reached. A minority cannot advance it, no matter which other voters are silent. */
  readonly reached: number
  /** The earliest time that a majority has not passed. */
  readonly atMost: number
}

/** A node's most recently reported wall clock time. */
export interface ClockSample {
  readonly wallMs: number
  /** Local monotonic time in ms at which the sample arrived. */
  readonly receivedAt: number
}

/**
 * Returns the time on which a majority of a group's voters agree, with each sample extrapolated to `now`. Returns null if no majority has
 * reported within the maximum election timeout. The local clock is passed as one of the `samples`.
 */
export function agreedTime(samples: readonly (ClockSample | null)[], now: number): QuorumTime | null {
  const clocks: number[] = []
  for (const clock of samples)
    if (clock !== null && now - clock.receivedAt <= limits.electionTimeoutMsMax)
      clocks.push(clock.wallMs + (now - clock.receivedAt))
  const majority = Math.floor(samples.length / 2) + 1
  clocks.sort((left, right) => left - right)
  const [reached, atMost] = [clocks[clocks.length - majority], clocks[majority - 1]]
  return reached === undefined || atMost === undefined ? null : { reached, atMost }
}
