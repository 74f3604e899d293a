import type { Random } from './random.ts'

/** 2^-53: turns 53 random bits into a float in [0, 1). */
const UNIT = 2 ** -53

/**
 * A seeded random generator: xoshiro128** 1.1 (Blackman and Vigna 2018), initialized with splitmix32 as its authors recommend. The same
 * seed gives the same sequence on every machine. Not suitable for secrets. `seed` must be a safe integer, and all of its bits are used.
 */
export function createSeededRandom(seed: number): Random {
  if (!Number.isSafeInteger(seed)) throw new RangeError(`seed must be a safe integer, got ${seed}`)
  const fill = splitmix32(seed | 0, Math.floor(seed / 2 ** 32) | 0)
  let [a, b, c, d] = [fill(), fill(), fill(), fill()]
  // Avoid the all-zero state, in which the generator would produce only zeros.
  if ((a | b | c | d) === 0) a = 1

  const word = (): number => {
    const result = Math.imul(rotateLeft(Math.imul(b, 5), 7), 9)
    const shifted = b << 9
    c ^= a
    d ^= b
    b ^= c
    a ^= d
    c ^= shifted
    d = rotateLeft(d, 11)
    return result >>> 0
  }
  return {
    next: () => ((word() >>> 5) * 2 ** 26 + (word() >>> 6)) * UNIT,
    bytes: (length) => {
      const bytes = new Uint8Array(length)
      for (let at = 0, bits = 0; at < length; at += 1, bits >>>= 8) {
        if (at % 4 === 0) bits = word()
        bytes[at] = bits & 0xff
      }
      return bytes
    },
  }
}

function rotateLeft(word: number, by: number): number {
  return (word << by) | (word >>> (32 - by))
}

/** Mixes the low half of the seed into the state, then the high half, so that both halves affect the sequence. */
function splitmix32(low: number, high: number): () => number {
  let state = low
  const next = (): number => {
    state = (state + 0x9e3779b9) | 0
    let mixed = state ^ (state >>> 16)
    mixed = Math.imul(mixed, 0x21f0aaad)
    mixed ^= mixed >>> 15
    mixed = Math.imul(mixed, 0x735a2d97)
    return mixed ^ (mixed >>> 15)
  }
  const first = next()
  state = (first ^ high) | 0
  return next
}
