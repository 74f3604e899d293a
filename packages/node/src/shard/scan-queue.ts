// Limits how many of a shard's scans build a page concurrently, because a page can use several MiB while its rows are collected.
import type { ReadWaiter } from '../base/read-waiter.ts'
import type { ReadCallbacks } from './execute-read.ts'
import { ReadLimiter } from './read-limiter.ts'

/** Maximum number of scan pages that one group builds concurrently. Further scans wait. */
export const CONCURRENT_SCANS_MAX = 2

export class ScanQueue {
  readonly #limiter = new ReadLimiter(CONCURRENT_SCANS_MAX)

  /** Number of waiting scans. */
  get count(): number {
    return this.#limiter.count
  }

  /** Calls `begin` as soon as the scan may run, unless nobody waits for it by then. Its callbacks forward to `end`, and then start the next scan. */
  enqueue(end: ReadCallbacks, begin: (end: ReadCallbacks) => void, waiter?: ReadWaiter): void {
    const start = (release: () => void): void =>
      begin({
        answers: (answers) => (end.answers(answers), release()),
        tick: (t) => (end.tick(t), release()),
        refused: (code) => (end.refused(code), release()),
      })
    this.#limiter.add({ waiter, weight: 1, start, refused: end.refused })
  }
}
