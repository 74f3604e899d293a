// Tells one load from the next by the expiry time of its lease.
//
// A placeholder has no room for anything else, because nodes and clients of all releases recognize it by its length.
//
// The fraction of the expiry time is random, and a renewal moves the time by a multiple of `FILL_ID_PERIOD_MS`. The remainder, which is the
// long id, has about 260,000 values. A client that last saw a lease with the same id can take a new load for a hung one, and runs needless
// loaders until that load ends.
//
// The holder of a lease below 256 ms keeps only the fraction. A waiting client notices that at the first renewal, and then compares only
// fractions.
import { FILL_ID_PERIOD_MS, FILL_ID_PERIODS_MIN } from '../limits.ts'

/** The load whose lease a caller saw last. */
export interface SeenLoad {
  /** The latest expiry time of its lease, in ms on the log clock. */
  readonly until: number
  /** Since when this client sees the load, in monotonic ms. */
  readonly since: number
  /** Whether the holder's renewals keep the long id. Null until the client has seen a renewal. */
  readonly keepsLongId: boolean | null
}

/** Returns the random fraction, which every renewal keeps. It has about 4,000 values. */
export const shortIdOf = (leaseUntil: number): number => leaseUntil % 1

const longIdOf = (leaseUntil: number): number => leaseUntil % FILL_ID_PERIOD_MS

/** Returns the expiry time for a renewal at the log time `t`. It is rounded down, so that a dead holder blocks nobody for longer. */
export function renewedUntil(known: number, t: number, leaseMs: number): number {
  const wanted = t + leaseMs + shortIdOf(known)
  if (leaseMs < FILL_ID_PERIODS_MIN * FILL_ID_PERIOD_MS) return wanted
  return known + Math.floor((wanted - known) / FILL_ID_PERIOD_MS) * FILL_ID_PERIOD_MS
}

/** Returns the load that holds a lease which expires at `until`. It keeps its age if it is the load that the client has `seen`. */
export function afterLease(seen: SeenLoad | null, until: number, now: number): SeenLoad {
  if (seen?.until === until) return seen
  if (seen !== null && shortIdOf(until) === shortIdOf(seen.until)) {
    if (longIdOf(until) === longIdOf(seen.until))
      return { ...seen, until, keepsLongId: seen.keepsLongId ?? true }
    if (seen.keepsLongId !== true) return { ...seen, until, keepsLongId: false }
  }
  return { until, since: now, keepsLongId: null }
}

/** Returns what to remember of a load while no caller watches its key. Many loads can pass meanwhile, so the short id does not suffice. */
export const whileUnwatched = (seen: SeenLoad): SeenLoad => ({
  ...seen,
  keepsLongId: seen.keepsLongId ?? true,
})
