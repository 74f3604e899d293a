// The arithmetic of `limit`: a log of allowed calls whose neighbours merge into buckets. A merged bucket takes the later expiry, so a call
// may count for too long but never for too short a time (docs/correctness.md, rule 35).
//
// Two weighted counters or a token bucket would let twice `max` pass in one window, and an exact log would grow with `max`. The buckets
// hold expiries and not the times of the calls, because processes may disagree on the window during a deployment. A cost above `max` is
// refused and is no error, because many applications let a request pass after an error.
import { type CommandBody, LIMIT_BUCKETS_MAX, type LimitBucket, type Result } from '@quorate/protocol'
import { assert } from '../assert.ts'

export type LimitRequest = Omit<Extract<CommandBody, { op: 'limit' }>, 'op'>

export interface LimitDecision {
  readonly result: Extract<Result, { type: 'limited' }>
  /** The buckets to store, sorted by expiry; null if the call changes nothing. There is at most one more than before. */
  readonly buckets: readonly LimitBucket[] | null
}

/** A window is this many intervals long. It usually starts inside an interval, and then overlaps one more. */
const INTERVALS = LIMIT_BUCKETS_MAX - 1

/** Decides one call at log time `clock`. `stored` is sorted by expiry. */
export function decideLimit(
  stored: readonly LimitBucket[],
  request: LimitRequest,
  clock: number,
): LimitDecision {
  const { max, windowMs, cost } = request
  const live = stored.filter(([expiresAt]) => expiresAt > clock)
  // This is negative if `max` was lowered.
  const free = max - live.reduce((sum, bucket) => sum + bucket[1], 0)
  const allowed = cost === 0 || cost <= free
  const buckets = allowed && cost > 0 ? withCall(live, request, clock) : null
  const left = allowed ? free - cost : free
  const remaining = Math.max(0, left)
  const freedAt = whenFree(buckets ?? live, left, allowed ? remaining + 1 : cost)
  // No wait helps a cost above `max`. A whole window is still a usable `Retry-After`, whereas 0 would invite a busy loop.
  const resetMs = freedAt === null ? (allowed ? 0 : windowMs) : freedAt - clock
  return { result: { type: 'limited', allowed, remaining, resetMs }, buckets }
}

/** Returns the time at which expiries have raised the free capacity to `wanted`, or null if they never do. */
function whenFree(buckets: readonly LimitBucket[], freeNow: number, wanted: number): number | null {
  let free = freeNow
  for (const [expiresAt, cost] of buckets) {
    free += cost
    if (free >= wanted) return expiresAt
  }
  return null
}

function withCall(
  live: readonly LimitBucket[],
  { max, windowMs, cost }: LimitRequest,
  clock: number,
): LimitBucket[] {
  const expiresAt = Math.min(clock + windowMs, Number.MAX_SAFE_INTEGER)
  // A small limit has a bucket for every call, and so is exact.
  const intervalMs = max <= INTERVALS ? 1 : Math.ceil(windowMs / INTERVALS)
  // The call is the last to expire, unless earlier calls had a longer window.
  const at = live.findLastIndex((bucket) => bucket[0] <= expiresAt) + 1
  const buckets = live.toSpliced(at, 0, [expiresAt, cost])
  // Intervals are fixed on the clock. If they were measured from the previous call, steady traffic would prolong one bucket for ever.
  if (gapBefore(buckets, at) <= expiresAt % intervalMs) return mergedWithPrevious(buckets, at)
  if (buckets.length <= LIMIT_BUCKETS_MAX) return buckets
  // Only a changed `max` or window leaves too many buckets. Merging the closest two prolongs calls the least.
  const gaps = buckets.map((_, index) => gapBefore(buckets, index))
  return mergedWithPrevious(buckets, gaps.indexOf(Math.min(...gaps)))
}

/** Returns the time between the expiries of a bucket and the previous bucket; infinity for the first bucket. */
function gapBefore(buckets: readonly LimitBucket[], at: number): number {
  return at === 0 ? Infinity : bucketAt(buckets, at)[0] - bucketAt(buckets, at - 1)[0]
}

function mergedWithPrevious(buckets: readonly LimitBucket[], at: number): LimitBucket[] {
  const earlier = bucketAt(buckets, at - 1)
  const later = bucketAt(buckets, at)
  return buckets.toSpliced(at - 1, 2, [later[0], earlier[1] + later[1]])
}

function bucketAt(buckets: readonly LimitBucket[], at: number): LimitBucket {
  const bucket = buckets[at]
  assert(bucket !== undefined, 'bucket index out of range')
  return bucket
}
