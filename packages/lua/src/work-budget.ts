/** Counts the work of a program in estimated microseconds. It reads no clock, so equal runs spend equal amounts. */
export class WorkBudget {
  spent = 0
  readonly limit: number

  constructor(limit = 1_000_000) {
    this.limit = limit
  }

  get isExhausted(): boolean {
    return this.spent > this.limit
  }

  /** Never throws: the engine checks the budget after each command. */
  charge(work: number): void {
    this.spent += work
  }
}
