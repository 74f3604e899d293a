// Limits one kind of work of all connections in a turn of the event loop. Each connection may do little, but hundreds of them together
// would cause an election (docs/correctness.md, rule 20).
import type { Timers } from '@quorate/runtime'

export class TurnLimit {
  readonly #timers: Timers
  readonly #max: number
  /** Invariant: it is empty unless `#used` has reached `#max`. */
  readonly #waiting: (() => void)[] = []
  /** Unless it is 0, `#endTurn` is scheduled. */
  #used = 0

  constructor(timers: Timers, max: number) {
    this.#timers = timers
    this.#max = max
  }

  /** Counts a positive amount of work. Returns false if the turn had already reached its limit. */
  take(amount: number): boolean {
    if (this.#used >= this.#max) return false
    if (this.#used === 0) this.#timers.endOfTurn(this.#endTurn)
    this.#used += amount
    return true
  }

  /** Runs one unit of work at once, or in the first turn that has room for it. */
  readonly run = (work: () => void): void => {
    if (this.take(1)) work()
    else this.#waiting.push(work)
  }

  readonly #endTurn = (): void => {
    this.#used = 0
    for (const work of this.#waiting.splice(0, this.#max)) this.run(work)
  }
}
