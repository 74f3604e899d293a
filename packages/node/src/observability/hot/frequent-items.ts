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

interface Item<Details> {
  readonly name: string
  weight: number
  readonly details: Details
}

/** `Details` are further counts of an item. They begin anew if the item is dropped and returns. */
export class FrequentItems<Details = undefined> {
  #items = new Map<string, Item<Details>>()
  #total = 0
  #lossMax = 0
  readonly #newDetails: () => Details

  constructor(newDetails: () => Details) {
    this.#newDetails = newDetails
  }

  get total(): number {
    return this.#total
  }

  /** No item's weight is too low by more than this. */
  get lossMax(): number {
    return this.#lossMax
  }

  get items(): readonly Readonly<Item<Details>>[] {
    return [...this.#items.values()]
  }

  /** Returns the item's details, for the caller to update. */
  add(name: string, weight: number = 1): Details {
    this.#total += weight
    if (name.length >= UNHASHED_LENGTH) this.#items = asKeyMap(this.#items)
    let item = this.#items.get(name)
    if (item === undefined) this.#items.set(name, (item = { name, weight: 0, details: this.#newDetails() }))
    item.weight += weight
    if (this.#items.size > 2 * CAPACITY) this.#shrink()
    return item.details
  }

  /** Returns the `count` heaviest items, heaviest first. */
  top(count: number): Readonly<Item<Details>>[] {
    return this.items.toSorted((one, other) => other.weight - one.weight).slice(0, count)
  }

  /**
   * Subtracts the same amount from every item and drops those that reach zero. More than a thousand items lose the full amount, which
   * bounds the error.
   */
  #shrink(): void {
    const sorted = new Float64Array(this.items.map(({ weight }) => weight)).toSorted()
    const loss = sorted[sorted.length - CAPACITY - 1] ?? 0
    this.#lossMax += loss
    for (const item of this.#items.values())
      if (item.weight > loss) item.weight -= loss
      else this.#items.delete(item.name)
  }
}
