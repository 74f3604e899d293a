// The waiters for one lock, ordered by position. Adding, removing and finding the first waiter take amortized constant time.
//
// The leader gives each waiter a *position*, made from its log time. Waiters send their position when they repeat a request, so the order
// survives elections and moves.
//
// A waiter's request may be minutes old, so a hand-over is only an *offer*. The leader notifies the waiter, which repeats its request,
// and the answer to that fresh request gives the application the lock. No application relies on an offer, so the leader may withdraw it
// early: when the waiter leaves, or after a second of silence. In the second case the leader probes every connection in the queue, and
// skips those that stay silent.
import type { LockWaiter } from './waiter.ts'

export class LockWaitQueue {
  readonly #byClaim = new Map<string, LockWaiter>()
  /** Removed waiters stay in the array until it is compacted. All waiters before `#head` have been removed. */
  #queue: LockWaiter[] = []
  #head = 0
  /** After a leader change, waiters reconnect in arbitrary order. The queue is sorted lazily, when the first waiter is needed. */
  #isSorted = true

  get size(): number {
    return this.#byClaim.size
  }

  get first(): LockWaiter | undefined {
    if (!this.#isSorted) {
      this.#compact()
      this.#queue.sort((one, other) => one.position - other.position)
      this.#isSorted = true
    }
    while (this.#queue[this.#head]?.isGone === true) this.#head += 1
    return this.#queue[this.#head]
  }

  get(id: string): LockWaiter | undefined {
    return this.#byClaim.get(id)
  }

  /** Returns the waiters in no particular order. */
  all(): LockWaiter[] {
    return [...this.#byClaim.values()]
  }

  add(waiter: LockWaiter): void {
    if (waiter.position < (this.#queue.at(-1)?.position ?? 0)) this.#isSorted = false
    this.#queue.push(waiter)
    this.#byClaim.set(waiter.claim.id, waiter)
  }

  delete(waiter: LockWaiter): void {
    waiter.isGone = true
    this.#byClaim.delete(waiter.claim.id)
    if (this.#queue.length > 2 * this.size) this.#compact()
  }

  #compact(): void {
    this.#queue = this.#queue.filter(({ isGone }) => !isGone)
    this.#head = 0
  }
}
