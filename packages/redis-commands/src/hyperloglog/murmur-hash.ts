// Austin Appleby's MurmurHash64A. It computes on halves of 32 bits, because BigInt would allocate in every step.

export interface MurmurHash {
  high: number
  low: number
}

const MULTIPLIER_HIGH = 0xc6a4a793
const MULTIPLIER_LOW = 0x5bd1e995
/** The algorithm shifts right by 47 bits, which leaves only bits of the high half. */
const HIGH_SHIFT = 47 - 32

/** `seed` has 32 bits. Both halves of the result are signed. */
export function murmurHash64A(bytes: Buffer, seed: number): MurmurHash {
  const hash = { high: 0, low: bytes.length }
  multiply(hash)
  hash.low ^= seed
  const block = { high: 0, low: 0 }
  let at = 0
  for (; at + 8 <= bytes.length; at += 8) {
    block.low = bytes.readInt32LE(at)
    block.high = bytes.readInt32LE(at + 4)
    multiply(block)
    block.low ^= block.high >>> HIGH_SHIFT
    multiply(block)
    hash.high ^= block.high
    hash.low ^= block.low
    multiply(hash)
  }
  const rest = bytes.length - at
  if (rest > 0) {
    hash.low ^= bytes.readUIntLE(at, Math.min(rest, 4))
    if (rest > 4) hash.high ^= bytes.readUIntLE(at + 4, rest - 4)
    multiply(hash)
  }
  hash.low ^= hash.high >>> HIGH_SHIFT
  multiply(hash)
  hash.low ^= hash.high >>> HIGH_SHIFT
  return hash
}

/** Multiplies in place, modulo 2^64. */
function multiply(word: MurmurHash): void {
  const { high, low } = word
  // Each product has at most 48 bits, so a double holds it exactly.
  const lower = Math.floor(((low & 0xffff) * MULTIPLIER_LOW) / 0x1_0000)
  const carry = Math.floor(((low >>> 16) * MULTIPLIER_LOW + lower) / 0x1_0000)
  word.high = (carry + Math.imul(low, MULTIPLIER_HIGH) + Math.imul(high, MULTIPLIER_LOW)) | 0
  word.low = Math.imul(low, MULTIPLIER_LOW)
}
