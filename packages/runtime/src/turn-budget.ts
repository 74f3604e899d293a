// Limits the sum of the work that clients cause in one turn of a node's event loop (docs/internals/node.md, "A turn's budget").
//
// Work is estimated from counts, and not timed, so a seed of the simulator repeats its run. Raft's messages, checkpoints and
// small requests never ask a budget (docs/correctness.md, rule 20).
//
// Work begins at once while the budget lasts and no lane waits. Otherwise it waits in the lane of its kind. Two cheap kinds overtake the
// lanes while the budget lasts: long input of the Redis port, whose socket is then paused for the turn, and the refusal of a request for
// another leader, which then passes through the fair queue.
import assert from 'node:assert/strict'
import type { Timers } from './timers.ts'

/** No further piece of clients' work begins in a turn after this many estimated microseconds. */
export const TURN_BUDGET_US = 5_000

/** The backlog of one kind of work. It begins pieces while `leftUs` is positive, and returns true if some still wait. */
export type Lane = () => boolean

export class TurnBudget {
  readonly totalUs: number
  readonly #timers: Pick<Timers, 'endOfTurn'>
  /** The lanes that wait, in the order in which they go on. */
  readonly #lanes = new Set<Lane>()
  /** The lane that ran last in the previous turn. */
  #last: Lane | null = null
  #usedUs = 0
  /** True if a lane has waited since the previous turn. */
  #hasBacklog = false
  /** Invariant: true while work is counted or a lane waits. An idle node therefore schedules nothing. */
  #isScheduled = false

  constructor(timers: Pick<Timers, 'endOfTurn'>, totalUs: number = TURN_BUDGET_US) {
    this.#timers = timers
    this.totalUs = totalUs
  }

  get leftUs(): number {
    return this.totalUs - this.#usedUs
  }

  /** True if new work may begin at once, without overtaking a lane that waits. */
  get isFree(): boolean {
    return this.leftUs > 0 && this.#lanes.size === 0
  }

  /** Runs one piece of work, which returns its cost in microseconds. */
  spend(work: () => number): void {
    assert(this.leftUs > 0, 'no work begins in a turn whose budget is used up')
    this.charge(work())
  }

  /** Counts a piece of work that has ended. */
  charge(us: number): void {
    this.#usedUs += us
    this.#schedule()
  }

  /** Counts work that must not wait behind the lanes. Returns false if the budget is used up. */
  tryOvertake(us: number): boolean {
    if (this.leftUs <= 0) return false
    this.charge(us)
    return true
  }

  /** Calls `lane` at the end of a turn that has budget left. The lanes take turns. */
  wait(lane: Lane): void {
    this.#lanes.add(lane)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#timers.endOfTurn(this.#endTurn)
  }

  readonly #endTurn = (): void => {
    // Work that has arrived since goes first, so a little work of one kind loses no turn to a flood of another.
    if (this.#last !== null && this.#lanes.delete(this.#last)) this.#lanes.add(this.#last)
    this.#last = null
    // Otherwise, work that overtakes could use up the budget of every turn.
    if (this.#hasBacklog) this.#usedUs = 0
    try {
      for (const lane of Array.from(this.#lanes)) {
        if (this.leftUs <= 0) break
        this.#lanes.delete(lane)
        this.#last = lane
        if (lane()) this.#lanes.add(lane)
      }
    } finally {
      this.#usedUs = 0
      this.#isScheduled = false
      this.#hasBacklog = this.#lanes.size > 0
      if (this.#hasBacklog) this.#schedule()
    }
  }
}

/** A lane for pieces whose cost is known before they begin. They begin in the order of their calls. */
export class BudgetQueue {
  readonly #budget: TurnBudget
  readonly #waiting: { readonly us: number; readonly begin: () => void }[] = []

  constructor(budget: TurnBudget) {
    this.#budget = budget
  }

  /** The number of pieces that wait. */
  get count(): number {
    return this.#waiting.length
  }

  /** Counts a piece that the caller begins now, or returns false if the piece has to wait. */
  tryTake(us: number): boolean {
    if (this.#waiting.length > 0 || !this.#budget.isFree) return false
    this.#budget.charge(us)
    return true
  }

  /** Calls `begin` now, or in the first turn that has budget left for it. */
  run(us: number, begin: () => void): void {
    if (this.tryTake(us)) return begin()
    this.#waiting.push({ us, begin })
    this.#budget.wait(this.#lane)
  }

  /** Resolves when the piece may begin. */
  take(us: number): Promise<void> {
    return new Promise((resolve) => this.run(us, resolve))
  }

  readonly #lane: Lane = () => {
    while (this.#budget.leftUs > 0) {
      const piece = this.#waiting.shift()
      if (piece === undefined) break
      this.#budget.charge(piece.us)
      piece.begin()
    }
    return this.#waiting.length > 0
  }
}
