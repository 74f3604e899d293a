// The registers of a HyperLogLog, apart from their encoding: which register an element raises, and which count they imply. Redis fixes
// every constant here, because a value must mean the same in both servers.
import { murmurHash64A } from './murmur-hash.ts'

const INDEX_BITS = 14
export const REGISTERS: number = 2 ** INDEX_BITS
/** The bits of a hash that remain for the rank. */
const RANK_BITS = 64 - INDEX_BITS
const SEED = 0xadc83b19
const ALPHA = Math.LOG2E / 2
const COUNT_MAX = 2n ** 63n - 1n

/** Asks that the register at `index` holds at least `rank`. */
export interface RegisterUpdate {
  readonly index: number
  readonly rank: number
}

/** The low bits of the hash select the register. The rank is the position of the lowest 1 among the other bits, from 1 to 51. */
export function registerUpdateOf(element: Buffer): RegisterUpdate {
  const { high, low } = murmurHash64A(element, SEED)
  const rest = low >>> INDEX_BITS
  const zeros = rest === 0 ? 32 - INDEX_BITS + trailingZeros(high) : trailingZeros(rest)
  return { index: low & (REGISTERS - 1), rank: zeros + 1 }
}

const trailingZeros = (word: number): number => (word === 0 ? 32 : 31 - Math.clz32(word & -word))

/** Estimates the count as in Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017). */
export function estimate(registers: Uint8Array): bigint {
  const histogram = new Uint16Array(64)
  for (let index = 0; index < REGISTERS; index += 1) {
    const rank = registers[index] ?? 0
    histogram[rank] = (histogram[rank] ?? 0) + 1
  }
  const share = (rank: number): number => (histogram[rank] ?? 0) / REGISTERS
  let sum = REGISTERS * tau(1 - share(RANK_BITS + 1))
  for (let rank = RANK_BITS; rank >= 1; rank -= 1) sum = (sum + (histogram[rank] ?? 0)) / 2
  sum += REGISTERS * sigma(share(0))
  const count = Math.round((ALPHA * REGISTERS * REGISTERS) / sum)
  // Only registers that were written with SET can imply a count that no integer reply holds.
  return count < 2 ** 63 ? BigInt(count) : COUNT_MAX
}

/** Corrects for the registers that are still 0: x plus the sum of x^(2^k) * 2^(k-1) over all k >= 1. */
function sigma(x: number): number {
  if (x === 1) return Infinity
  for (let sum = x, power = x * x, weight = 1; ; power *= power, weight *= 2) {
    const next = sum + power * weight
    if (next === sum) return sum
    sum = next
  }
}

/** Corrects for the registers at the highest rank: a third of 1 - x minus the sum of (1 - x^(2^-k))^2 * 2^-k over all k >= 1. */
function tau(x: number): number {
  if (x === 0 || x === 1) return 0
  for (let sum = 1 - x, root = Math.sqrt(x), weight = 0.5; ; root = Math.sqrt(root), weight /= 2) {
    const next = sum - (1 - root) * (1 - root) * weight
    if (next === sum) return sum / 3
    sum = next
  }
}
