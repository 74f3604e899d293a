// Charges an instance's fuel to the budget of the running script, and decides when the script must yield or fail.
import { type BlockingLimits, ScriptLimitError, scriptLimits } from './limits.ts'
import type { ThreadStack } from './thread-stack.ts'
import type { LuaInstance } from './wasm/instance.ts'
import { WorkBudget } from './work-budget.ts'

const FUEL_PER_WORK = 1_000
/** The limits are checked whenever this much fuel is used up. */
const FUEL_PER_CHECK = 250_000

export class WorkMeter {
  readonly #lua: LuaInstance
  readonly #threads: ThreadStack
  #budget = new WorkBudget()
  #limits: BlockingLimits = scriptLimits
  /** The values of `budget.spent` at which the script should yield, and at which it fails because it has not. */
  #yieldAt = Infinity
  #failAt = Infinity

  constructor(lua: LuaInstance, threads: ThreadStack) {
    this.#lua = lua
    this.#threads = threads
    lua.onOutOfFuel = () => this.check()
  }

  get isYieldDue(): boolean {
    return this.#budget.spent >= this.#yieldAt
  }

  /** Call this at the start of a run, and after each yield. */
  beginSlice(budget: WorkBudget, limits: BlockingLimits): void {
    this.#limits = limits
    this.#budget = budget
    this.#lua.fuel = FUEL_PER_CHECK
    this.#yieldAt = budget.spent + scriptLimits.sliceWork
    this.#failAt = budget.spent + limits.workWithoutYield
  }

  /** Moves the used fuel to the budget. */
  flush(): void {
    this.#budget.charge(((FUEL_PER_CHECK - this.#lua.fuel) * this.#lua.slowdown) / FUEL_PER_WORK)
    this.#lua.fuel = FUEL_PER_CHECK
  }

  check(): void {
    this.flush()
    const budget = this.#budget
    if (budget.isExhausted)
      throw new ScriptLimitError(
        'script_work',
        `it takes more than ${Math.floor(budget.limit / 1_000)} ms of work`,
      )
    if (budget.spent > this.#failAt)
      throw new ScriptLimitError(
        'script_operation_work',
        `a single operation, such as matching a pattern or growing a table, takes more than ${this.#limits.workWithoutYield / 1_000} ms of work`,
        { isBlockingLimit: true },
      )
    if (this.isYieldDue) this.#threads.requestYield()
  }

  /** Lifts `workWithoutYield` for a step that has limits of its own. The script must end or be able to yield right after the step. */
  exempt<T>(step: () => T): T {
    const allowed = this.#failAt - this.#budget.spent
    this.#failAt = Infinity
    try {
      return step()
    } finally {
      this.#failAt = this.#budget.spent + allowed
    }
  }
}
