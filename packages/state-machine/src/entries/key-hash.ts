/**
 * The seed for HalfSipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF"), the hash function of this process's entry
 * tables. An attacker who does not know the seed cannot craft colliding keys. Neither the seed nor the hashes are part of the replicated
 * state, so replicas need not agree on them.
 */
export interface KeySeed {
  /** `low` and `high` hold 32 bits each. */
  readonly low: number
  readonly high: number
}

const TWO_TO_32 = 0x1_0000_0000

/** Derives a seed from all 53 bits of a secret random number in [0, 1). */
export function keySeedOf(random: number): KeySeed {
  const upper = random * TWO_TO_32
  const low = Math.floor(upper)
  return { low: low | 0, high: ((upper - low) * TWO_TO_32) | 0 }
}

/** Returns the hash of bytes[at..at + length), a signed 32-bit integer. */
export function keyHash({ low, high }: KeySeed, bytes: Uint8Array, at: number, length: number): number {
  let v0 = low
  let v1 = high
  let v2 = 0x6c796765 ^ low
  let v3 = 0x74656462 ^ high
  const end = at + length
  const alignedEnd = at + (length & ~3)
  let from = at
  for (let rounds = (length >>> 2) + 4; rounds > 0; rounds--) {
    let word = 0
    if (rounds === 3) v2 ^= 0xff
    else if (rounds > 4) {
      word =
        (bytes[from] ?? 0) |
        ((bytes[from + 1] ?? 0) << 8) |
        ((bytes[from + 2] ?? 0) << 16) |
        ((bytes[from + 3] ?? 0) << 24)
      from += 4
    } else if (rounds === 4) {
      word = length << 24
      for (let last = end - 1; last >= alignedEnd; last--)
        word |= (bytes[last] ?? 0) << ((last - alignedEnd) << 3)
    }
    v3 ^= word
    v0 = (v0 + v1) | 0
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
    v0 = (v0 << 16) | (v0 >>> 16)
    v2 = (v2 + v3) | 0
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
    v0 = (v0 + v3) | 0
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
    v2 = (v2 + v1) | 0
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
    v2 = (v2 << 16) | (v2 >>> 16)
    v0 ^= word
  }
  return v1 ^ v3
}
