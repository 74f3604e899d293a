// Batches work per turn of the event loop. Input is handled immediately, and the resulting output is flushed together at the end of the
// turn (docs/internals/node.md, "A turn").
//
// No timer delays the first batch. Further commands collect while it is in flight and the thread is busy, so batches grow with the load
// ("Pacing" on that page).
//
// The budgets are renewed in phases of the turn, because a callback of their own would cost each sequential `HSET` one more turn of the
// event loop.
import { asError, type Timers, TURN_BUDGET_US, TurnBudget } from '@quorate/runtime'

/**
 * The phases at the end of a turn, ordered so that all output fits in one frame per peer and one log batch.
 *
 * `apply` follows `log`, so that committed entries are applied while the local and peer disks are busy. All groups apply back to back,
 * which keeps the state machine's code in the CPU cache. `budget` precedes `peers`, so that heartbeats wait for at most one budget's work.
 */
const phases = ['admit', 'propose', 'read', 'budget', 'peers', 'log', 'apply', 'backlog', 'clients'] as const
type Phase = (typeof phases)[number]

/**
 * The budget of apply is this many times that of the clients. It is separate, because a node whose clients took the time of apply or of
 * checkpoints would refuse writes.
 */
const APPLY_SHARE = 4

/**
 * Collects work for the end of the event loop turn. Work scheduled while the phases are running executes in a later phase or in the next
 * turn.
 */
export class Turn {
  /** It outlives `stop`, because the node's Redis ports share it, and still have to close their connections. */
  readonly budget: TurnBudget
  /** The share of apply, with one lane for each group that has a backlog. If clients could take it, the node would refuse their writes. */
  readonly applyBudget: TurnBudget
  readonly #timers: Timers
  /** The work of each phase, in the order of `phases`. Null if there is none, which is the case for most phases of most turns. */
  readonly #work: (Set<() => void> | null)[] = phases.map(() => null)
  /** Stays true while the phases run. Otherwise, work for a later phase would schedule an empty turn. */
  #scheduled = false
  #stopped = false
  #number = 0

  readonly #failed: (error: Error) => void

  /** `failed` is called if scheduled work throws. An exception means a broken invariant, so the node must not continue. */
  constructor(timers: Timers, failed: (error: Error) => void, budgetUs: number = TURN_BUDGET_US) {
    this.#timers = timers
    this.#failed = failed
    const endOfTurn: Timers['endOfTurn'] = (run) =>
      this.#stopped ? timers.endOfTurn(run) : this.at('budget', run)
    this.budget = new TurnBudget({ endOfTurn }, budgetUs)
    this.applyBudget = new TurnBudget({ endOfTurn: (run) => this.at('backlog', run) }, APPLY_SHARE * budgetUs)
  }

  /** The number of turns whose phases have ended. */
  get number(): number {
    return this.#number
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  /** Runs `work` once at the end of this turn, even if it is scheduled several times. */
  at(phase: Phase, work: () => void): void {
    if (this.#stopped) return
    const position = phases.indexOf(phase)
    this.#work[position] = (this.#work[position] ?? new Set<() => void>()).add(work)
    if (this.#scheduled) return
    this.#scheduled = true
    this.#timers.endOfTurn(this.#run)
  }

  stop(): void {
    this.#stopped = true
    for (const run of this.#work[phases.indexOf('budget')] ?? []) this.#timers.endOfTurn(run)
    this.#work.fill(null)
  }

  readonly #run = (): void => {
    if (this.#stopped) return
    try {
      this.#phases()
    } catch (error) {
      this.#scheduled = false
      this.#failed(asError(error))
    }
  }

  #phases(): void {
    for (let position = 0; position < phases.length; position += 1) {
      const batch = this.#work[position] ?? null
      if (batch === null) continue
      this.#work[position] = null
      for (const work of batch) work()
    }
    this.#number += 1
    this.#scheduled = this.#work.some(isPresent)
    if (this.#scheduled) this.#timers.endOfTurn(this.#run)
  }
}

const isPresent = (batch: object | null): boolean => batch !== null
