/**
 * Counts the uses of keys, up to 3 each. A counter is found by the key's hash, so entries need not be in memory to have one. It is one
 * byte: six bits of the hash, and the count. Rarely two keys share a counter, or one displaces another, which only makes eviction a little
 * less exact.
 */
export const USES_MAX = 3

/** The number of counters among which a key's counter is searched. */
const BUCKET_SIZE = 4

export class UseCounters {
  /** A count of 0 marks a free counter. */
  readonly #counters: Uint8Array

  /** `bytes` is a power of two. */
  constructor(bytes: number) {
    this.#counters = new Uint8Array(bytes)
  }

  get bytes(): number {
    return this.#counters.length
  }

  get(hash: number): number {
    const counter = this.#counters[this.#find(hash)] ?? 0
    return (counter & ~USES_MAX) === tagOf(hash) ? counter & USES_MAX : 0
  }

  set(hash: number, uses: number): void {
    if (uses > 0 || this.get(hash) > 0) this.#counters[this.#find(hash)] = tagOf(hash) | uses
  }

  /** Returns the index of the key's counter, or else that of the lowest counter in its bucket. */
  #find(hash: number): number {
    const counters = this.#counters
    const tag = tagOf(hash)
    const first = Math.imul(hash, BUCKET_SIZE) & (counters.length - 1)
    let lowest = first
    for (let index = first; index < first + BUCKET_SIZE; index++) {
      const counter = counters[index] ?? 0
      if ((counter & ~USES_MAX) === tag && (counter & USES_MAX) > 0) return index
      if ((counter & USES_MAX) < ((counters[lowest] ?? 0) & USES_MAX)) lowest = index
    }
    return lowest
  }
}

const tagOf = (hash: number): number => (hash >>> 24) & ~USES_MAX
