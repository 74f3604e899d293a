// Prevents one connection from blocking the event loop. Scripts, commands inside a transaction and keyless commands may do no I/O, so
// without explicit yields their promise chains would run to completion and starve heartbeats and other clients (docs/correctness.md, rule
// 20).
import { nextTurn, type PortRuntime } from './port-runtime.ts'

const SLICE_MS = 10
const ITEMS_PER_CHECK = 1_024

export class TimeSlice {
  readonly #runtime: PortRuntime
  /** The end of the current time slice, or null if the connection has done no work in this turn of the event loop. */
  #endsAt: number | null = null

  constructor(runtime: PortRuntime) {
    this.#runtime = runtime
  }

  /** Resolves at once, unless the connection has used up its time in this turn of the event loop. */
  async yieldIfOver(): Promise<void> {
    while (this.isOver()) await nextTurn(this.#runtime.timers)
  }

  /**
   * Returns true if the connection has used up its time slice in this turn of the event loop. The first call in a turn starts the slice.
   */
  isOver(): boolean {
    const { clock, timers } = this.#runtime
    if (this.#endsAt !== null) return clock.monotonicMs() >= this.#endsAt
    this.#endsAt = clock.monotonicMs() + SLICE_MS
    timers.endOfTurn(() => {
      this.#endsAt = null
    })
    return false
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
