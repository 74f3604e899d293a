// Finds the names with most weight among any number of them, in bounded memory (Misra and Gries 1982, with batches as in Anderson et al. 2017).

/**
 * The table is cut to this size when it reaches twice as many names. A weight may be underestimated by a thousandth of the total, but never
 * overestimated.
 */
const CAPACITY = 1000

export interface WeightedItem {
  readonly name: string
  readonly weight: number
}

export class FrequentItems {
  readonly #weights = new Map<string, number>()
  #total = 0

  get total(): number {
    return this.#total
  }

  add(name: string, weight: number = 1): void {
    this.#total += weight
    this.#weights.set(name, (this.#weights.get(name) ?? 0) + weight)
    if (this.#weights.size > 2 * CAPACITY) this.#shrink()
  }

  /** Returns the heaviest first. */
  top(count: number): WeightedItem[] {
    return [...this.#weights]
      .map(([name, weight]) => ({ name, weight }))
      .toSorted((one, other) => other.weight - one.weight)
      .slice(0, count)
  }

  /**
   * Subtracts the same weight from every name, which removes the lightest. More than a thousand names lose that weight, which bounds the
   * error.
   */
  #shrink(): void {
    const sorted = Float64Array.from(this.#weights.values()).toSorted()
    const loss = sorted[sorted.length - CAPACITY - 1] ?? 0
    for (const [name, weight] of this.#weights)
      if (weight > loss) this.#weights.set(name, weight - loss)
      else this.#weights.delete(name)
  }
}
