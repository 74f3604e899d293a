// Adds up the sampled entries of one stratum: a set of entries that all have the same chance to be sampled.
import { KeyMap } from '@quorate/protocol'
import { FrequentItems } from './frequent-items.ts'

export interface SampledEntry {
  readonly bytes: number
  /** Empty for an entry outside the prefix that was asked for. */
  readonly prefixes: readonly string[]
}

export interface PrefixSize {
  readonly name: string
  readonly bytes: number
  readonly standardError: number
}

export class SizeTally {
  /** The size of all sampled entries. */
  bytes = 0
  /** The part of the stratum that has been sampled, from 0 to 1. */
  fraction = 0
  /** `squares` is the sum of the squared sizes that the prefix has in each unit. */
  readonly prefixes: FrequentItems<{ squares: number }> = new FrequentItems(() => ({ squares: 0 }))

  /** The factor from the sample to the whole stratum. */
  get scale(): number {
    return this.fraction === 0 ? 0 : 1 / this.fraction
  }

  /** Adds an entry that was chosen by itself. */
  add({ bytes, prefixes }: SampledEntry): void {
    this.bytes += bytes
    for (const prefix of prefixes) this.prefixes.add(prefix, bytes).squares += bytes ** 2
  }

  /** Adds entries that were chosen together. They count as one observation, because keys with one hash tag tend to be alike. */
  addUnit(entries: readonly SampledEntry[]): void {
    const sums = new KeyMap<string, number>()
    for (const { bytes, prefixes } of entries) {
      this.bytes += bytes
      for (const prefix of prefixes) sums.set(prefix, (sums.get(prefix) ?? 0) + bytes)
    }
    for (const [prefix, bytes] of sums) this.prefixes.add(prefix, bytes).squares += bytes ** 2
  }
}

/** Estimates the `count` largest prefixes of all strata, and the error of each (Horvitz and Thompson 1952). */
export function largestPrefixes(strata: readonly SizeTally[], count: number): PrefixSize[] {
  const sums = new KeyMap<string, { bytes: number; variance: number }>()
  for (const { prefixes, scale } of strata)
    // A prefix that is large in the sum is large in some stratum. Merging all prefixes would take milliseconds.
    for (const { name, weight, details } of prefixes.top(10 * count)) {
      const { bytes = 0, variance = 0 } = sums.get(name) ?? {}
      sums.set(name, {
        bytes: bytes + scale * weight,
        variance: variance + scale * (scale - 1) * details.squares,
      })
    }
  // Among thousands of prefixes, even a complete sample loses some weight of each. That bound counts as two standard errors.
  const lossMax = strata.reduce((sum, { prefixes, scale }) => sum + scale * prefixes.lossMax, 0)
  return [...sums]
    .map(([name, { bytes, variance }]) => ({
      name,
      bytes: Math.round(bytes),
      standardError: Math.round(Math.sqrt(variance) + lossMax / 2),
    }))
    .toSorted((one, other) => other.bytes - one.bytes)
    .slice(0, count)
}
