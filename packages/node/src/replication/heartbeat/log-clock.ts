// Computes L, the log clock as its leader reads it. A wall clock moves it only if a majority's clocks agree.
import { limits } from '@quorate/protocol'

/** By this part of its rate a log clock is slower while it is far ahead: entries live a tenth longer, and none expires early. */
const SLEW_RATE = 0.1

/**
 * L = anchor + monotonic time since then; the anchor starts as the stamp of the last entry in the leader's log, at the moment at which that
 * came. If the majority's clock is ahead, L jumps to it. If L is ahead by more than the tolerated skew, it is held at that bound. If L was
 * already read at more than twice the skew ahead, it flows on, as it would stand still for as long as the majority's clock needs to catch
 * up: a tenth slower, if a majority says that it is ahead, so that no shard stays ahead of the others for ever. Invariants: `read` never
 * goes back in a term; `stamp` is never below the last stamp.
 */
export class LogClock {
  /** Monotonic ms of the last read. */
  #readAt = 0
  #anchor = 0
  #since = 0
  #lastStamp = 0
  #latest = 0

  /**
   * Begins a term; `lastStamp` is the stamp of the last entry in the log, applied or not. The time since `stampedAt` (monotonic ms) counts: a
   * shard that lost it with each election would have a clock behind that of its keys.
   */
  begin(lastStamp: number, stampedAt: number): void {
    this.#anchor = lastStamp
    this.#since = stampedAt
    this.#lastStamp = lastStamp
    this.#latest = lastStamp
    this.#readAt = stampedAt
  }

  /** Returns L at `now` (monotonic ms). `agreed` is null without a majority. */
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
   * Holds L at `end`, or at what was already read if that is a little later. A little is due to a leader whose clock runs fast: between two
   * heartbeats it carries the agreed time too far, and each correction moves `end` back. L waits for `end` then, or it would get a little
   * further ahead each time. More than that is due to clocks that were wrong, and L flows on.
   */
  #clamp(time: number, end: number): void {
    if (time <= end || this.#latest > end + limits.clockSkewMs) return
    this.#anchor -= time - Math.max(end, this.#latest)
  }

  /** Returns the stamp of an entry appended now. */
  stamp(now: number, agreed: QuorumTime | null): number {
    this.#lastStamp = Math.max(this.#lastStamp, this.read(now, agreed))
    return this.#lastStamp
  }
}

/** What the wall clocks of a group's voters say. Both are the same where all are heard. */
export interface QuorumTime {
  /** The latest time that a majority has reached: a minority does not move it, whoever else is silent. */
  readonly reached: number
  /** The earliest time that a majority has not passed. */
  readonly atMost: number
}

/** A node's wall clock, as last heard. */
export interface ClockSample {
  readonly wallMs: number
  /** Monotonic ms of this node at which it was heard. */
  readonly receivedAt: number
}

/**
 * Returns what a majority of the clocks of a group's voters agrees on, each carried forward to `now`. Null if no majority was heard within
 * the longest election timeout. The node's own clock is passed like the others.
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
