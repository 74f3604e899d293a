// Limits the time that the commands of all connections take in one turn of the event loop (docs/correctness.md, rule 20). Scripts, commands
// inside a transaction and keyless commands may do no I/O, so without explicit yields their promise chains would run to completion.
//
// It is no lane of the turn's budget, because the time of a promise chain cannot be told from that of the other work in its turn.
import type { PortRuntime } from './port-runtime.ts'

const SLICE_MS = 10
const ITEMS_PER_CHECK = 1_024
/** Each possible resumption costs two callbacks in every turn, even if the slice has no time left for it. */
const RESUMPTIONS_PER_TURN = 256

export class TimeSlice {
  readonly #runtime: PortRuntime
  /** The ends of this turn's slices, or null before their first check. New work has its own, so that it does not wait behind a backlog. */
  readonly #endsAt: Record<'new' | 'resumed', number | null> = { new: null, resumed: null }
  #running: 'new' | 'resumed' = 'new'
  /** Oldest first. */
  readonly #waiting: (() => void)[] = []
  /** The scheduled calls of `#resumeNext`. Invariant: there is one for each waiter, up to `RESUMPTIONS_PER_TURN`. */
  #scheduled = 0

  constructor(runtime: PortRuntime) {
    this.#runtime = runtime
  }

  /** Returns true if the slice is used up. The first call in a turn starts it. */
  isOver(): boolean {
    const { clock, timers } = this.#runtime
    const running = this.#running
    const endsAt = this.#endsAt[running]
    if (endsAt !== null) return clock.monotonicMs() >= endsAt
    this.#endsAt[running] = clock.monotonicMs() + SLICE_MS
    timers.endOfTurn(() => (this.#endsAt[running] = null))
    return false
  }

  /** Calls `resume` at the end of a turn that has time left for it. The callers take turns. */
  wait(resume: () => void): void {
    this.#waiting.push(resume)
    this.#schedule()
  }

  /** Like `wait`, as a promise. */
  next(): Promise<void> {
    return new Promise((resolve) => this.wait(resolve))
  }

  /** Resolves at once, unless the slice is used up. */
  async yieldIfOver(): Promise<void> {
    if (this.isOver()) await this.next()
  }

  /** Promise chains run between two callbacks, so the second one marks the end of the resumed work. */
  #schedule(): void {
    if (this.#scheduled >= Math.min(this.#waiting.length, RESUMPTIONS_PER_TURN)) return
    this.#scheduled += 1
    const { timers } = this.#runtime
    timers.endOfTurn(this.#resumeNext)
    timers.endOfTurn(() => (this.#running = 'new'))
  }

  readonly #resumeNext = (): void => {
    this.#running = 'resumed'
    this.#scheduled -= 1
    const resume = this.isOver() ? undefined : this.#waiting.shift()
    this.#schedule()
    resume?.()
  }

  /** Visits the items, yielding to the event loop as needed, because a command may have a million arguments. */
  async forEach<Item>(items: Iterable<Item>, visit: (item: Item) => unknown): Promise<void> {
    let count = 0
    for (const item of items) {
      count += 1
      if (count % ITEMS_PER_CHECK === 0) await this.yieldIfOver()
      visit(item)
    }
  }

  /** Like `forEach`, but resolves with the result for each item. */
  async map<Item, Result>(
    items: readonly Item[],
    convert: (item: Item, at: number) => Result,
  ): Promise<Result[]> {
    const results: Result[] = []
    for (const item of items)
      if (results.push(convert(item, results.length)) % ITEMS_PER_CHECK === 0) await this.yieldIfOver()
    return results
  }
}
