// Checks the counted work of each turn of a node (docs/correctness.md, rule 20), without relying on the sums that its budgets keep.
import type { Timers, TurnBudget } from '@quorate/runtime'

/** New work, the lanes' backlog and the work after the renewal can each use one budget (docs/internals/node.md, "A turn's budget"). */
const BUDGETS_PER_TURN = 3

export class TurnWorkCheck {
  readonly #fail: (message: string) => void
  /** By name: how many budgets this turn has used up, and the work since the last of them. Each may end with a piece of any size. */
  readonly #used = new Map<string, { budgets: number; us: number }>()

  constructor(fail: (message: string) => void) {
    this.#fail = fail
  }

  /** Returns the timers for the node. Its turn ends with each callback of `endOfTurn`. */
  timersFor(timers: Timers): Timers {
    const endOfTurn: Timers['endOfTurn'] = (callback) =>
      timers.endOfTurn(() => {
        callback()
        this.#used.clear()
      })
    return { ...timers, endOfTurn }
  }

  watch(name: string, budget: TurnBudget): void {
    const charge = budget.charge.bind(budget)
    budget.charge = (us) => {
      const used = this.#used.get(name) ?? { budgets: 0, us: 0 }
      if (used.budgets >= BUDGETS_PER_TURN)
        this.#fail(`work of ${name} began in a turn that had used up ${used.budgets} budgets`)
      used.us += us
      this.#used.set(name, used.us < budget.totalUs ? used : { budgets: used.budgets + 1, us: 0 })
      charge(us)
    }
  }
}
