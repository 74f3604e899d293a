// Checks the counted work of each turn of a node (docs/correctness.md, rule 20), without relying on the sums that its budgets keep.
import type { Timers, TurnBudget } from '@quorate/runtime'

/** New work, the lanes' backlog and the work after the renewal can each use one budget (docs/internals/node.md, "A turn's budget"). */
const BUDGETS_PER_TURN = 3

export class TurnWorkCheck {
  readonly #fail: (message: string) => void
  /** The work in this turn, by the name of its budget. */
  readonly #usedUs = new Map<string, number>()

  constructor(fail: (message: string) => void) {
    this.#fail = fail
  }

  /** Returns the timers for the node. Its turn ends with each callback of `endOfTurn`. */
  timersFor(timers: Timers): Timers {
    const endOfTurn: Timers['endOfTurn'] = (callback) =>
      timers.endOfTurn(() => {
        callback()
        this.#usedUs.clear()
      })
    return { ...timers, endOfTurn }
  }

  watch(name: string, budget: TurnBudget): void {
    const charge = budget.charge.bind(budget)
    budget.charge = (us) => {
      const usedUs = this.#usedUs.get(name) ?? 0
      if (usedUs >= BUDGETS_PER_TURN * budget.totalUs)
        this.#fail(
          `more work of ${name} began in a turn that had already done ${Math.round(usedUs)} µs of it`,
        )
      this.#usedUs.set(name, usedUs + us)
      charge(us)
    }
  }
}
