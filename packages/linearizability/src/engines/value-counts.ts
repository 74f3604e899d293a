// Counters that let a search over values backtrack early. A value that cannot be written again must not be overwritten until all completed
// operations that saw it are linearized.
import type { ValueEffect } from '../history/model.ts'
import { isOpen, type Problem } from './problem.ts'

export class ValueCounts {
  readonly #effects: readonly ValueEffect[]
  readonly #open: Uint8Array
  /**
   * Per value, the number of remaining operations that:
   * - write it (`#writers`)
   * - require it and have completed (`#certain`)
   * - require it, including those of unknown outcome (`#possible`)
   */
  readonly #writers: Int32Array
  readonly #certain: Int32Array
  readonly #possible: Int32Array
  #rejecting = 0

  constructor(problem: Problem, effects: readonly ValueEffect[], values: number) {
    this.#effects = effects
    this.#open = Uint8Array.from(problem.operations, (operation) => (isOpen(operation) ? 1 : 0))
    this.#writers = new Int32Array(values)
    this.#certain = new Int32Array(values)
    this.#possible = new Int32Array(values)
    for (let index = 0; index < effects.length; index += 1) this.#count(index, 1)
  }

  /** Removes an operation from the counters when it is linearized. */
  take(index: number): void {
    this.#count(index, -1)
  }

  putBack(index: number): void {
    this.#count(index, 1)
  }

  /** Returns whether the state may change from `from` to `to`. Call it after `take` for the operation that makes the change. */
  mayLeave(from: number, to: number): boolean {
    return from === to || this.#certain[from] === 0 || (this.#writers[from] ?? 0) > 0
  }

  /** Returns whether an operation with an unknown outcome could help to linearize the remaining operations. */
  isUseful(index: number): boolean {
    if (this.#rejecting > 0) return true
    const { leadsTo = -1 } = this.#effects[index] ?? {}
    return (this.#possible[leadsTo] ?? 0) > 0
  }

  #count(index: number, by: number): void {
    const effect = this.#effects[index]
    if (effect === undefined) return
    const { needs, rejects, leadsTo } = effect
    if (leadsTo >= 0) this.#writers[leadsTo] = (this.#writers[leadsTo] ?? 0) + by
    if (rejects >= 0) this.#rejecting += by
    if (needs < 0) return
    this.#possible[needs] = (this.#possible[needs] ?? 0) + by
    if (this.#open[index] === 0) this.#certain[needs] = (this.#certain[needs] ?? 0) + by
  }
}
