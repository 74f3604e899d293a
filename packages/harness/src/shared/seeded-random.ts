// Seeded random numbers, with an independent stream per name, so that an extra draw from one stream does not change any other stream.
import { createSeededRandom, type Random } from '@quorate/runtime'

/** The exclusive upper bound for seeds that are themselves drawn at random. */
export const SEED_MAX: number = 2 ** 31

export class SeededRandom implements Random {
  readonly #source: Random

  /** `stream` names the purpose of the numbers. The same seed gives independent sequences for different names. */
  constructor(seed: number, stream: string) {
    const text = `${seed}/${stream}`
    this.#source = createSeededRandom(hashText(text) * 2 ** 21 + (hashText(`${text}/`) % 2 ** 21))
  }

  next(): number {
    return this.#source.next()
  }

  bytes(length: number): Uint8Array {
    return this.#source.bytes(length)
  }

  /** Uniform in 0..limit - 1. */
  below(limit: number): number {
    return Math.floor(this.next() * limit)
  }

  /** Uniform in [from, to). */
  between(from: number, to: number): number {
    return from + this.next() * (to - from)
  }

  /** Returns a uniform value between `from` and `to`, rounded to the nearest integer. */
  wholeBetween(from: number, to: number): number {
    return Math.round(this.between(from, to))
  }

  /**
   * Returns a log-uniform integer from `from` to `to`, so that every order of magnitude is equally likely. Both bounds must be positive.
   */
  wholeOfAnyScale(from: number, to: number): number {
    return Math.round(from * (to / from) ** this.next())
  }

  chance(probability: number): boolean {
    return this.next() < probability
  }

  /** Returns an exponentially distributed value with the given mean, capped at ten times the mean. */
  exponential(mean: number): number {
    return Math.min(-Math.log(1 - this.next()) * mean, mean * 10)
  }

  pick<Item>(items: readonly Item[]): Item {
    const item = items[this.below(items.length)]
    if (item === undefined) throw new Error('cannot pick from an empty list')
    return item
  }

  shuffle<Item>(items: readonly Item[]): Item[] {
    const rest = [...items]
    const shuffled: Item[] = []
    while (rest.length > 0) shuffled.push(...rest.splice(this.below(rest.length), 1))
    return shuffled
  }
}

/** FNV-1a over UTF-16 units. */
function hashText(text: string): number {
  let hash = 0x811c9dc5
  for (let index = 0; index < text.length; index++)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193)
  return hash >>> 0
}
