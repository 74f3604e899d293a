// Limits a search by steps, which are reproducible across machines, and by seconds, which bound the user's wait.
import { SEARCH_SECONDS, SEARCH_STEPS, STEPS_PER_CLOCK_CHECK } from '../limits.ts'

export interface BudgetOptions {
  /** The maximum number of search steps. Default 200,000,000. */
  readonly steps?: number
  /** The time limit per key. Default 60. */
  readonly seconds?: number
  /** A monotonic clock in ms. Default `performance.now`. */
  readonly now?: () => number
}

export class CheckBudget {
  #stepsLeft: number
  readonly #now: () => number
  readonly #deadlineMs: number
  #nextClockCheck: number
  /** The reason why the budget ran out, or null if some remains. */
  exhausted: string | null = null

  constructor({
    steps = SEARCH_STEPS,
    seconds = SEARCH_SECONDS,
    now = () => performance.now(),
  }: BudgetOptions) {
    this.#stepsLeft = steps
    this.#now = now
    this.#deadlineMs = now() + seconds * 1_000
    this.#nextClockCheck = steps - STEPS_PER_CLOCK_CHECK
  }

  /** Takes a step from the budget. Returns true if nothing is left. */
  spend(): boolean {
    this.#stepsLeft -= 1
    if (this.#stepsLeft <= this.#nextClockCheck) {
      this.#nextClockCheck = this.#stepsLeft - STEPS_PER_CLOCK_CHECK
      if (this.#now() > this.#deadlineMs) this.exhausted ??= 'out of time'
    }
    if (this.#stepsLeft < 0) this.exhausted ??= 'out of steps'
    return this.exhausted !== null
  }
}
