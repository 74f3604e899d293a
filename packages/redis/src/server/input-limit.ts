// Limits the input that all connections of a node read in one turn of the event loop (docs/correctness.md, rule 20). Input is no lane of
// the turn's budget, because a chunk has already been read when it is counted.
import type { Timers } from '@quorate/runtime'

/** 4 MiB. Node reads up to 2 MiB from each socket in a turn. */
const TURN_BYTES_MAX = 4_194_304

export class InputLimit {
  readonly #timers: Timers
  /** Unless it is 0, its reset is scheduled. */
  #bytes = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Counts a chunk. Returns false if the turn had already reached its limit. */
  take(bytes: number): boolean {
    if (this.#bytes >= TURN_BYTES_MAX) return false
    if (this.#bytes === 0) this.#timers.endOfTurn(() => (this.#bytes = 0))
    this.#bytes += bytes
    return true
  }
}
