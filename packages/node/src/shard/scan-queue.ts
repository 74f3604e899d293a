// Scans of a shard that wait to make a page. Only a few do so at a time, as a page may take some MiB while its rows are collected.
import type { ReadCallbacks } from './execute-read.ts'

/** The number of scan pages that one group builds concurrently. Each can take several MiB. */
export const CONCURRENT_SCANS_MAX = 2

export class ScanQueue {
  #free: number = CONCURRENT_SCANS_MAX
  readonly #waiting: (() => void)[] = []
  #isDraining = false

  /** Number of scans that wait. */
  get count(): number {
    return this.#waiting.length
  }

  /** Calls `begin` when a permit is free, with callbacks that forward to `end` and then start the next scan. */
  enqueue(end: ReadCallbacks, begin: (end: ReadCallbacks) => void): void {
    this.#waiting.push(() =>
      begin({
        answers: (answers) => this.#ended(() => end.answers(answers)),
        tick: (t) => this.#ended(() => end.tick(t)),
        refused: (code) => this.#ended(() => end.refused(code)),
      }),
    )
    this.#drain()
  }

  #ended(notify: () => void): void {
    this.#free += 1
    notify()
    this.#drain()
  }

  /** Begins scans in a loop: thousands may wait, and if each ended at once, recursion would overflow the stack. */
  #drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    while (this.#free > 0) {
      const next = this.#waiting.shift()
      if (next === undefined) break
      this.#free -= 1
      next()
    }
    this.#isDraining = false
  }
}
