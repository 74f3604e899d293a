// Limits how long the `getOrSet` calls inside one loader wait for a slow cluster together (docs/internals/loads.md, "Nested calls").
//
// An inherited deadline would turn off the cache for the late calls of a long loader, and a sum of all waits would do the same after some
// hundred calls to a healthy cluster. Only slow waits therefore count, at the price that enough quick ones can still exceed the timeout.
// Hits count too if they are very slow, or ten hits on an overloaded cluster could fail the outer call. Inner calls always get some time,
// because the outer call may have spent its budget on another load while the cluster was healthy.
//
// A stall of the application says nothing about the cluster, so each wait leaves out its longest stall. If it left out all stalls, a busy
// process would not give up on a slow cluster in time.
//
// Inner calls find the budget through the async context, whichever client they use. Each wait may take the time that all enclosing loaders
// have left at its start. Once a budget is spent, inner calls do not even read, because hundreds of misses would use up the timeout.
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import {
  FILL_AWAY_FRACTION,
  FILL_HIT_FRACTION,
  FILL_HIT_MS_MAX,
  FILL_NESTED_FRACTION_MIN,
  FILL_QUICK_FRACTION,
  FILL_QUICK_MS_MAX,
} from '../limits.ts'

/** One wait for the cluster by a nested call. */
export interface NestedWait {
  /** Returns how long the wait may take in all. The limit is lifted if the loader ends meanwhile. */
  maxMs(): number
  end(waitedMs: number, isHit: boolean): void
}

export class NestedBudget {
  readonly #scope: DeadlineScope
  readonly #times: FillTimes
  /** The budget of the enclosing loader, which waits for this loader's calls too. */
  #outer: NestedBudget | null
  /** Invariant: never grows, and is 0 or at least 1. */
  #leftMs: number
  #isOver = false

  /** The arguments describe the call that runs the loader, which has already waited `usedMs` for the cluster. */
  constructor(scope: DeadlineScope, times: FillTimes, usedMs: number, outer: NestedBudget | null) {
    this.#scope = scope
    this.#times = times
    this.#outer = outer
    // A short `awayAfter` concerns only the call's own requests.
    const totalMs = Math.max(times.awayAfterMs, times.timeoutMs * FILL_AWAY_FRACTION)
    this.#leftMs = Math.max(totalMs - usedMs, times.timeoutMs * FILL_NESTED_FRACTION_MIN, 1)
  }

  get isSpent(): boolean {
    return this.#applies && (this.#leftMs === 0 || this.#outer?.isSpent === true)
  }

  /** No deadline needs protection from work that outlives the loader, or from a load that `keepLoading` continues. */
  get #applies(): boolean {
    return !this.#isOver && (this.#times.keepMs === 0 || this.#scope.remainingMs > 0)
  }

  loaderEnded(): void {
    this.#isOver = true
    // Loaders that each start the next one would otherwise build an endless chain.
    this.#outer = null
  }

  startWait(): NestedWait {
    const outer = this.#outer?.startWait()
    const grantedMs = this.#leftMs
    const quickMs = Math.min(this.#times.timeoutMs * FILL_QUICK_FRACTION, FILL_QUICK_MS_MAX)
    const hitMs = Math.min(this.#times.timeoutMs * FILL_HIT_FRACTION, FILL_HIT_MS_MAX)
    return {
      maxMs: () => (this.#applies ? Math.min(grantedMs, outer?.maxMs() ?? Infinity) : Infinity),
      end: (waitedMs, isHit) => {
        if (!this.#applies) return
        outer?.end(waitedMs, isHit)
        if (isHit && waitedMs <= hitMs) return
        // Subtracting from the amount at the start of the wait counts parallel waits once. A timer may fire up to 1 ms early.
        const leftMs = grantedMs - waitedMs
        if (leftMs < 1) this.#leftMs = 0
        else if (waitedMs > quickMs) this.#leftMs = Math.min(this.#leftMs, leftMs)
      },
    }
  }
}
