// Finds the heaviest items of an unbounded stream in bounded memory (Misra and Gries 1982, with batches as in Anderson et al. 2017).
import { asKeyMap, UNHASHED_LENGTH } from '@quorate/protocol'

/**
 * When the table holds more than twice this many items, it shrinks back to this size. Shrinking may underestimate an item's weight by up to
 * a thousandth of the total weight, but never overestimates it.
 */
const CAPACITY = 1000

export interface WeightedItem {
  readonly name: string
  readonly weight: number
}

export class FrequentItems {
  #weights = new Map<string, number>()
  #total = 0

  get total(): number {
    return this.#total
  }

  add(name: string, weight: number = 1): void {
    this.#total += weight
    if (name.length >= UNHASHED_LENGTH) this.#weights = asKeyMap(this.#weights)
    this.#weights.set(name, (this.#weights.get(name) ?? 0) + weight)
    if (this.#weights.size > 2 * CAPACITY) this.#shrink()
  }

  /** Returns the `count` heaviest items, heaviest first. */
  top(count: number): WeightedItem[] {
    return [...this.#weights]
      .map(([name, weight]) => ({ name, weight }))
      .toSorted((one, other) => other.weight - one.weight)
      .slice(0, count)
  }

  /**
   * Subtracts the same amount from every item and drops those that reach zero. More than a thousand items lose the full amount, which
   * bounds the error.
   */
  #shrink(): void {
    const sorted = Float64Array.from(this.#weights.values()).toSorted()
    const loss = sorted[sorted.length - CAPACITY - 1] ?? 0
    for (const [name, weight] of this.#weights)
      if (weight > loss) this.#weights.set(name, weight - loss)
      else this.#weights.delete(name)
  }
}
