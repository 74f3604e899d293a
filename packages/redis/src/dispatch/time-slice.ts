// Keeps one connection from holding the event loop. Scripts, the commands of a transaction and commands without keys wait for no I/O, so
// their promises alone would run to the end while heartbeats and other clients wait (docs/correctness.md, rule 20).
import { setImmediate as nextTurn } from 'node:timers/promises'

const SLICE_MS = 10
const ITEMS_PER_CHECK = 1_024

export class TimeSlice {
  /** Null until the connection has worked in this turn of the event loop. */
  #endsAt: number | null = null

  /** Resolves at once, unless the connection has used up its time in this turn of the event loop. */
  async yieldIfOver(): Promise<void> {
    while (this.isOver()) await nextTurn()
  }

  /** Returns true if the connection has used up its time in this turn of the event loop. The first call in a turn begins that time. */
  isOver(): boolean {
    if (this.#endsAt !== null) return performance.now() >= this.#endsAt
    this.#endsAt = performance.now() + SLICE_MS
    setImmediate(() => {
      this.#endsAt = null
    })
    return false
  }

  /** Visits the arguments of a command, of which there may be a million. */
  async forEach<Item>(items: readonly Item[], visit: (item: Item) => unknown): Promise<void> {
    for (const [at, item] of items.entries()) {
      if ((at + 1) % ITEMS_PER_CHECK === 0) await this.yieldIfOver()
      visit(item)
    }
  }
}
