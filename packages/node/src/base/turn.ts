// Batches work per turn of the event loop. Input is handled immediately, and the resulting output is flushed together at the end of the
// turn (docs/internals/node.md, "A turn").
import { asError, type Timers } from '@quorate/runtime'

/**
 * The phases at the end of a turn, ordered so that all output fits in one frame per peer and one log batch.
 *
 * `apply` follows `log`, so that committed entries are applied while the local and peer disks are busy. All groups apply back to back,
 * which keeps the state machine's code in the CPU cache.
 */
const phases = ['admit', 'propose', 'read', 'peers', 'log', 'apply', 'clients'] as const
type Phase = (typeof phases)[number]

/**
 * Collects work for the end of the event loop turn. Work scheduled while the phases are running executes in a later phase or in the next
 * turn.
 */
export class Turn {
  readonly #timers: Timers
  readonly #work: Map<Phase, Set<() => void>> = new Map(phases.map((phase) => [phase, new Set()]))
  /** Stays true while the phases run. Otherwise, work for a later phase would schedule an empty turn. */
  #scheduled = false
  #stopped = false

  readonly #failed: (error: Error) => void

  /** `failed` is called if scheduled work throws. An exception means a broken invariant, so the node must not continue. */
  constructor(timers: Timers, failed: (error: Error) => void) {
    this.#timers = timers
    this.#failed = failed
  }

  /** Runs `work` once at the end of this turn, even if it is scheduled several times. */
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
