// Limits how many of a shard's scans build a page concurrently, because a page can use several MiB while its rows are collected.
import type { ReadCallbacks } from './execute-read.ts'

/** Maximum number of scan pages that one group builds concurrently. Further scans wait. */
export const CONCURRENT_SCANS_MAX = 2

export class ScanQueue {
  #free: number = CONCURRENT_SCANS_MAX
  readonly #waiting: (() => void)[] = []
  #isDraining = false

  /** Number of waiting scans. */
  get count(): number {
    return this.#waiting.length
  }

  /** Calls `begin` as soon as the scan may run. The callbacks passed to `begin` forward to `end`, and then start the next scan. */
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

  /** Starts scans in a loop rather than recursively, because thousands of scans that complete synchronously would overflow the stack. */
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
