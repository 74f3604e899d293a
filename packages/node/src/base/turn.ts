// One turn of the event loop: what arrived is handled at once, and what that caused leaves together at the end (docs/internals/node.md, "A
// turn").
import { asError, type Timers } from '@quorate/runtime'

/**
 * The order of work at the end of a turn, so that everything leaves in one frame for each peer and one batch of the log. Committed entries
 * are applied while the disk syncs that batch and the peers write theirs. They are applied for all groups in a row, so that steps of the
 * core do not drive the state machine's code out of the processor's cache each time.
 */
const phases = ['admit', 'propose', 'read', 'peers', 'log', 'apply', 'clients'] as const
type Phase = (typeof phases)[number]

/** Collects work for the end of the turn. Work that is scheduled while a turn ends runs in a later phase of it, or in the next turn. */
export class Turn {
  readonly #timers: Timers
  readonly #work: Map<Phase, Set<() => void>> = new Map(phases.map((phase) => [phase, new Set()]))
  /** Stays true while the phases run. Otherwise, work for a later phase would schedule an empty turn. */
  #scheduled = false
  #stopped = false

  readonly #failed: (error: Error) => void

  /** `failed` is called with an exception in the work. It is a broken invariant, after which the node must not go on. */
  constructor(timers: Timers, failed: (error: Error) => void) {
    this.#timers = timers
    this.#failed = failed
  }

  /** Runs `work` once at the end of this turn, however often it is requested. */
  at(phase: Phase, work: () => void): void {
    this.#work.get(phase)?.add(work)
    if (this.#scheduled || this.#stopped) return
    this.#scheduled = true
    this.#timers.endOfTurn(this.#run)
  }

  stop(): void {
    this.#stopped = true
    for (const set of this.#work.values()) set.clear()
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
    for (const phase of phases) {
      const set = this.#work.get(phase)
      if (set === undefined || set.size === 0) continue
      const batch = [...set]
      set.clear()
      for (const work of batch) work()
      if (this.#stopped) return
    }
    let left = false
    for (const set of this.#work.values()) left ||= set.size > 0
    this.#scheduled = left
    if (left) this.#timers.endOfTurn(this.#run)
  }
}
