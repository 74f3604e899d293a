import { scriptLimits } from './limits.ts'

/** Counts the work of a program in estimated microseconds. It reads no clock, so equal runs spend equal amounts. */
export class WorkBudget {
  spent = 0
  readonly #limit: number | (() => number)

  /** Pass a function for a limit that grows during the run. */
  constructor(limit: number | (() => number) = scriptLimits.work) {
    this.#limit = limit
  }

  get limit(): number {
    return typeof this.#limit === 'number' ? this.#limit : this.#limit()
  }

  get isExhausted(): boolean {
    return this.spent > this.limit
  }

  /** Never throws: the engine checks the budget after each command. */
  charge(work: number): void {
    this.spent += work
  }
}
