// Spreads work on very many keys over turns of the event loop, so that it delays no heartbeat (docs/correctness.md, rule 20). All
// connections of a node share one lane of the turn's budget, because a gap in a watch gives work to all of them at once.
import type { Lane, TurnBudget } from '@quorate/runtime'

/** A turn's budget thus covers about 4,000 short keys. */
export const BYTES_PER_US = 100
/** What a key costs beside its bytes. */
export const KEY_COST_BYTES = 120

export interface SlicedWork {
  readonly hasWork: boolean
  /** Works until it has used `bytesMax`, and returns the bytes that it has used. */
  runSlice(bytesMax: number): number
}

export class SliceQueue {
  readonly #budget: TurnBudget
  /** In the order of their next slices. */
  readonly #waiting = new Set<SlicedWork>()

  constructor(budget: TurnBudget) {
    this.#budget = budget
  }

  /** Runs the first slice at once, unless this turn's budget is used up. */
  add(work: SlicedWork): void {
    this.#waiting.add(work)
    if (!this.#budget.isFree || this.#lane()) this.#budget.wait(this.#lane)
  }

  readonly #lane: Lane = () => {
    const budget = this.#budget
    for (const work of this.#waiting) {
      if (budget.leftUs <= 0) return true
      this.#waiting.delete(work)
      budget.spend(() => work.runSlice(budget.leftUs * BYTES_PER_US) / BYTES_PER_US)
      if (work.hasWork) this.#waiting.add(work)
    }
    return false
  }
}
