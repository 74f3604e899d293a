// Scans of a shard that wait to make a page. Only a few do so at a time, as a page may take some MiB while its rows are collected.
import type { ReadEnd } from './follow-read.ts'

/** Pages of scans that one group makes at a time, each of up to some MiB; others wait. */
export const SCANS_AT_ONCE = 2

export class ScanQueue {
  #free: number = SCANS_AT_ONCE
  readonly #waiting: (() => void)[] = []
  #isLetting = false

  /** Number of scans that wait. */
  get count(): number {
    return this.#waiting.length
  }

  /** Calls `begin`, now or later. The `end` that it gets calls the scan's own, and then lets the next scan begin. */
  take(end: ReadEnd, begin: (end: ReadEnd) => void): void {
    this.#waiting.push(() =>
      begin({
        answers: (answers) => this.#ended(() => end.answers(answers)),
        tick: (t) => this.#ended(() => end.tick(t)),
        refused: (code) => this.#ended(() => end.refused(code)),
      }),
    )
    this.#let()
  }

  #ended(notify: () => void): void {
    this.#free += 1
    notify()
    this.#let()
  }

  /** Begins scans in a loop: thousands may wait, and if each ended at once, recursion would overflow the stack. */
  #let(): void {
    if (this.#isLetting) return
    this.#isLetting = true
    while (this.#free > 0) {
      const next = this.#waiting.shift()
      if (next === undefined) break
      this.#free -= 1
      next()
    }
    this.#isLetting = false
  }
}
