// Spreads work on very many keys over turns of the event loop, so that it delays no heartbeat (docs/correctness.md, rule 20). All
// connections of a node share one budget, because a gap in a watch gives work to all of them at once.

/** The work of one turn: about 4,000 short keys, which take a few milliseconds. */
export const SLICE_BYTES = 524_288
/** What a key costs beside its bytes. */
export const KEY_COST_BYTES = 120

export interface SlicedWork {
  readonly hasWork: boolean
  /** Works until it has used `bytesMax`, and returns the bytes that it has used. */
  runSlice(bytesMax: number): number
}

export class SliceQueue {
  /** In the order of their next slices. */
  readonly #waiting = new Set<SlicedWork>()
  /** Invariant: a callback waits for the end of the turn exactly while this is not null. */
  #usedBytes: number | null = null

  /** Runs the first slice at once, unless this turn's budget is used up. */
  add(work: SlicedWork, endOfTurn: (run: () => void) => void): void {
    this.#waiting.add(work)
    this.#run(endOfTurn)
  }

  #run(endOfTurn: (run: () => void) => void): void {
    for (const work of this.#waiting) {
      if (this.#usedBytes === null)
        endOfTurn(() => {
          this.#usedBytes = null
          this.#run(endOfTurn)
        })
      this.#usedBytes ??= 0
      if (this.#usedBytes >= SLICE_BYTES) return
      this.#waiting.delete(work)
      this.#usedBytes += work.runSlice(SLICE_BYTES - this.#usedBytes)
      if (work.hasWork) this.#waiting.add(work)
    }
  }
}
