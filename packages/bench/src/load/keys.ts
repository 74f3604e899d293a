// Key generators: sequential for filling a store, or seeded random with a uniform or skewed distribution.

/** Returns the next key, or null after the last one. */
export type NextKey = () => string | null

/** Up to this many key names are precomputed, so that formatting them does not affect the measurement. */
const NAMES_MAX = 100_000

/**
 * The exponent that YCSB's workloads use. With 10,000 keys, the hottest key gets a tenth of the operations and the top hundred get half.
 */
const ZIPF_EXPONENT = 0.99

/** A prime above any number of keys, so that steps of this size visit each key once. */
const STRIDE = 2_654_435_761

/** All keys have this length, so their total size follows from their count. */
export const KEY_BYTES = 12

export function keyName(number: number): string {
  return `key-${String(number).padStart(8, '0')}`
}

export function everyKeyOnce(count: number): NextKey {
  let next = 0
  return () => (next < count ? keyName(next++) : null)
}

/** Like `everyKeyOnce`, in an order that spreads the popular keys of `skewedKeys` over the whole sequence. */
export function everyKeyScattered(count: number): NextKey {
  let taken = 0
  let number = 0
  return () => {
    if (taken++ >= count) return null
    number = (number + STRIDE) % count
    return keyName(number)
  }
}

/** Returns the keys from the number `first` on, without an end. */
export function newKeys(first: number): () => string {
  let next = first
  return () => keyName(next++)
}

export function eachOnce(keys: readonly string[]): NextKey {
  let next = 0
  return () => keys[next++] ?? null
}

export function randomKeys(count: number, seed: number): () => string {
  const names = firstNames(count <= NAMES_MAX ? count : 0)
  const draw = xorshift32(seed)
  return () => {
    const number = draw() % count
    return names[number] ?? keyName(number)
  }
}

export function skewedKeys(count: number, seed: number): () => string {
  const names = firstNames(Math.min(count, NAMES_MAX))
  const draw = skewedNumbers(count, ZIPF_EXPONENT, seed)
  return () => {
    const number = draw()
    return names[number] ?? keyName(number)
  }
}

/** Draws numbers below `count` by Zipf's law, with a binary search in the cumulative weights. */
export function skewedNumbers(count: number, exponent: number, seed: number): () => number {
  let total = 0
  const cumulative = Float64Array.from({ length: count }, (_, number) => (total += (number + 1) ** -exponent))
  const draw = xorshift32(seed)
  return () => {
    const point = (draw() / 2 ** 32) * total
    let low = 0
    let high = count - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((cumulative[middle] ?? total) < point) low = middle + 1
      else high = middle
    }
    return low
  }
}

function firstNames(count: number): string[] {
  return Array.from({ length: count }, (_, number) => keyName(number))
}

/** The generator of Marsaglia, "Xorshift RNGs" (2003), with the shifts 13, 17 and 5. */
export function xorshift32(seed: number): () => number {
  // The state must not be zero, or the generator would return zero forever.
  let state = seed >>> 0 || 0x9e3779b9
  return () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    state >>>= 0
    return state
  }
}
