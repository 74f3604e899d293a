// Merges what several nodes report about prefixes, and decides which figures hold. `quorate hot` shares this with the page.
import type { Accesses, HotResponse } from '../reports.ts'

/** With a standard error of up to this fraction, an estimate is within a fifth of the truth 19 times in 20. */
const ERROR_MAX = 0.1
/** A prefix without an estimate is listed only if it seems to have this fraction of the largest one's size. */
const UNKNOWN_SHARE_MIN = 0.1
/** A node lists no more prefixes than this. */
const LISTED_MAX = 20

export interface MergedPrefixSize {
  readonly name: string
  /** Null if too few of the prefix's entries were sampled. */
  readonly bytes: number | null
}

/** Returns the largest prefixes first. */
export function prefixSizes(reports: readonly HotResponse[]): MergedPrefixSize[] {
  const sums = new Map<string, { bytes: number; variance: number }>()
  for (const { prefix, bytes, standardError } of reports.flatMap((one) => one.largestPrefixes)) {
    const sum = sums.get(prefix) ?? { bytes: 0, variance: 0 }
    sums.set(prefix, { bytes: sum.bytes + bytes, variance: sum.variance + standardError ** 2 })
  }
  const sorted = [...sums].toSorted(([, one], [, other]) => other.bytes - one.bytes)
  const largest = sorted[0]?.[1].bytes ?? 0
  return sorted.flatMap(([name, { bytes, variance }]): MergedPrefixSize[] => {
    if (Math.sqrt(variance) + unlistedBytesMax(reports, name) / 2 <= ERROR_MAX * bytes)
      return [{ name, bytes }]
    return bytes >= UNKNOWN_SHARE_MIN * largest ? [{ name, bytes: null }] : []
  })
}

/** A node whose full list lacks the prefix may hold as much of it as of its last one. This bound counts as two standard errors. */
const unlistedBytesMax = (reports: readonly HotResponse[], name: string): number =>
  reports
    .filter(({ largestPrefixes }) => !largestPrefixes.some(({ prefix }) => prefix === name))
    .reduce((sum, { largestPrefixes }) => sum + (largestPrefixes[LISTED_MAX - 1]?.bytes ?? 0), 0)

/** Returns the prefixes with the most misses first. */
export function prefixAccesses(
  reports: readonly HotResponse[],
  scaleOf: (report: HotResponse) => number = () => 1,
): Map<string, Accesses> {
  const sums = new Map<string, Accesses>()
  for (const report of reports)
    for (const row of report.accesses) {
      const add = (name: keyof Accesses): number =>
        (sums.get(row.prefix)?.[name] ?? 0) + row[name] * scaleOf(report)
      sums.set(row.prefix, { reads: add('reads'), misses: add('misses'), writes: add('writes') })
    }
  return new Map([...sums].toSorted(([, one], [, other]) => other.misses - one.misses))
}

export const unsampledBytes = (reports: readonly HotResponse[]): number =>
  reports.reduce((sum, one) => sum + one.unsampledBytes, 0)
