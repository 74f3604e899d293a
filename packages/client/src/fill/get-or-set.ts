// The course of a `getOrSet`: one read, and on a miss the wait for a load (docs/correctness.md, rule 47).
import { promiseTry } from '../api/promise-try.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import { FILL_FAILED_FRACTION } from '../limits.ts'
import { Budget } from './budget.ts'
import { type Fill, type FillResult, isServable, isStale } from './fill.ts'
import { leaseKeyOf } from './lease.ts'
import { Miss } from './miss.ts'
import { checkNotRecursive, outerBudget } from './recursion-guard.ts'
import { serveAndRevalidate } from './revalidate.ts'
import { loaderTimeout } from './timeout-errors.ts'

/** Resolves with the key's value, loading it on a miss. */
export async function getOrSet<V>(fill: Fill<V>, scope: DeadlineScope): Promise<FillResult<V>> {
  const { key, waiters, access, times, scopes, signal, cause } = fill
  const knownLoads = waiters.loads
  const readAt = scope.now
  const budget = new Budget(scope, times, waiters.runtime.timers, outerBudget())
  const entry = await budget.read(access, (seen) => seen !== null && isServable(seen, times))
  if (entry !== null && isServable(entry, times)) return serveAndRevalidate(fill, entry, 'hit')
  checkNotRecursive(waiters, key, entry?.hasWindow ? leaseKeyOf(key) : fill.leaseKey)
  const miss = (own: DeadlineScope): Promise<FillResult<V>> =>
    new Miss(fill, own, knownLoads).run(entry, readAt)
  if (entry?.value === undefined || fill.dependent !== undefined) return miss(scope)
  // The miss has a scope of its own, so that a slow loader can still replace the stale value after the call has returned it.
  const reload = scopes.run({ timeoutMs: scope.remainingMs, signal, cause }, miss)
  return orStaleValue(fill, scope, reload)
}

/**
 * Resolves with the result of the reload, or with the key's value if the loader fails or takes too long. The key is read again, because the
 * value may have been deleted or invalidated during the load. If that read fails, the value is not served.
 */
async function orStaleValue<V>(
  fill: Fill<V>,
  scope: DeadlineScope,
  reload: Promise<FillResult<V>>,
): Promise<FillResult<V>> {
  const { waiters, access, times, events } = fill
  const budget = new Budget(scope, times, waiters.runtime.timers, outerBudget())
  const failsAfterMs = times.timeoutMs * FILL_FAILED_FRACTION
  const result = await budget.until(failsAfterMs, reload)
  if (result !== null && result.outcome !== 'failed') return result
  budget.restart()
  const entry = await promiseTry(() => budget.read(access)).catch(() => null)
  if (entry?.value === undefined) return reload
  events.emit('error', { error: result === null ? loaderTimeout(times.timeoutMs) : result.error })
  return { outcome: isStale(entry, times) ? 'stale' : 'waited', value: entry.value }
}
