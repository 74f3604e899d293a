// Eight of Twitter's production caches, and the requests that are generated from their averages.
//
// The figures are from Juncheng Yang, Yao Yue and Rashmi Vinayak, "A large scale analysis of hundreds of in-memory cache clusters at
// Twitter" (OSDI 2020): https://github.com/twitter/cache-trace/blob/master/stat/2020Mar.md, under CC BY 4.0
// (https://creativecommons.org/licenses/by/4.0/). Shares and exponents are rounded to two decimals.
import { skewedNumbers, xorshift32 } from './keys.ts'
import { randomGaps } from './schedule.ts'

export const CREDIT: string = `The requests are generated from averages of Twitter's caches; no trace is replayed. The averages are by Juncheng Yang, Yao Yue
and Rashmi Vinayak (OSDI 2020; github.com/twitter/cache-trace, stat/2020Mar.md; CC BY 4.0).`

export const CLIENTS = 8
/** A call that is due while this many are in flight is dropped. */
export const IN_FLIGHT_MAX = 4_000
export const KEY_PREFIX = 'k:'
/** The popular keys, which are written beforehand. The real working sets are mostly larger. */
const PRELOADED_MAX = { keys: 50_000, bytes: 50_000_000 }
export const PRELOADED_TTL_SECONDS = 3_600
/** `--short-ttl` shortens a time to live of at most this length. */
const SHORT_TTL_SECONDS_MAX = 30

export interface Workload {
  /** The number of the cluster in the table. */
  readonly row: number
  readonly keyBytes: number
  readonly valueBytes: number
  readonly perSecond: number
  /** Derived: the sum of the shares of `set`, `add` and `cas`, which are all sent as `set`. */
  readonly writeShare: number
  /** Derived: the share of all calls that write a new key is taken to be the compulsory miss ratio. */
  readonly newKeyShare: number
  /** Derived: the share of the reads whose key was never written is taken to be the production miss ratio. */
  readonly missShare: number
  /** Derived: every write gets the most common time to live. */
  readonly ttlSeconds: number
  readonly zipfExponent: number
}

/** The rows that leave the most to delete and compact come last, because one cluster serves them in this order. */
const TABLE = [
  [4, 67, 2_439, 5_260, 0.07, 0.04, 0.39, 60, 1.1],
  [52, 20, 273, 24_250, 0.06, 0.03, 0.02, 86_400, 1.21],
  [50, 18, 67_485, 240, 0.48, 0.05, 0.46, 900, 1.28],
  [8, 23, 9_497, 2_110, 0.5, 0, 0.02, 1_380, 1.74],
  [13, 44, 4_266, 1_340, 0.62, 0.62, 0.53, 300, 0.46],
  [12, 44, 1_030, 4_360, 0.8, 0.79, 0.01, 300, 0.3],
  [37, 72, 20_134, 4_150, 0.37, 0.26, 0.59, 20, 0.43],
  [15, 18, 102, 9_020, 1, 0.99, 0.07, 30, 0.02],
] as const

export const WORKLOADS: readonly Workload[] = TABLE.map(
  ([row, keyBytes, valueBytes, perSecond, writeShare, newKeyShare, missShare, ttlSeconds, zipfExponent]) => ({
    row,
    keyBytes,
    valueBytes,
    perSecond,
    writeShare,
    newKeyShare,
    missShare,
    ttlSeconds,
    zipfExponent,
  }),
)

export const preloadedKeysOf = ({ valueBytes }: Workload): number =>
  Math.min(PRELOADED_MAX.keys, Math.floor(PRELOADED_MAX.bytes / valueBytes))

interface Requests {
  readonly preloaded: readonly string[]
  readonly nextGapMs: () => number
  readonly next: () => { readonly isWrite: boolean; readonly key: string }
}

export function requestsOf(workload: Workload, seed: number): Requests {
  const { keyBytes, perSecond, writeShare, newKeyShare, missShare, zipfExponent } = workload
  const count = preloadedKeysOf(workload)
  const nameOf = (number: number): string =>
    KEY_PREFIX + number.toString(36).padStart(keyBytes - KEY_PREFIX.length, '0')
  const preloaded = Array.from({ length: count }, (_, number) => nameOf(number))
  // Small seeds would begin with small numbers, and similar seeds with similar ones.
  const seedOf = (stream: number): number => Math.imul(3 * seed + stream, 0x9e37_79b1)
  const draw = xorshift32(seedOf(1))
  const drawPopular = skewedNumbers(count, zipfExponent, seedOf(2))
  return {
    preloaded,
    nextGapMs: randomGaps(perSecond, seedOf(3)),
    next: () => {
      const point = draw() / 2 ** 32
      const isWrite = point < writeShare
      const isNew = isWrite ? point < newKeyShare : draw() / 2 ** 32 < missShare
      // The generator repeats no number within its period, so a new key has never been used.
      const number = isNew ? count + draw() : drawPopular()
      return { isWrite, key: preloaded[number] ?? nameOf(number) }
    },
  }
}

/** Shortens the time to live of rows 15 and 37. As many keys expire in a second, but the cache holds fewer. */
export const withShortTtl = (workload: Workload, seconds: number = Infinity): Workload =>
  workload.ttlSeconds <= SHORT_TTL_SECONDS_MAX
    ? { ...workload, ttlSeconds: Math.min(seconds, workload.ttlSeconds) }
    : workload
