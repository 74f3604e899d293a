// The times at which an open loop starts its operations.
import { xorshift32 } from './keys.ts'

/**
 * Returns a function that draws the time until the next operation, in ms. The times are those of a Poisson process, like the requests of
 * independent users. Equal gaps would never let two operations meet.
 */
export function randomGaps(perSecond: number, seed: number): () => number {
  const draw = xorshift32(seed)
  return () => (-Math.log(1 - draw() / 2 ** 32) * 1_000) / perSecond
}

/** Each gap counts from the time when the previous operation was due, so a late timer or a stall does not lower the rate. */
export class Schedule {
  readonly #nextGapMs: () => number
  #dueAtMs: number

  constructor(firstAtMs: number, nextGapMs: () => number) {
    this.#dueAtMs = firstAtMs
    this.#nextGapMs = nextGapMs
  }

  /** Takes the operations that are due, and returns their number. */
  takeDue(nowMs: number): number {
    let due = 0
    for (; this.#dueAtMs <= nowMs; this.#dueAtMs += this.#nextGapMs()) due += 1
    return due
  }

  /** Returns the time until the next operation, rounded up because timers count whole milliseconds. */
  waitMs(nowMs: number): number {
    return Math.max(0, Math.ceil(this.#dueAtMs - nowMs))
  }
}
