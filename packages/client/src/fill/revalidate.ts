// Serves a value, and reloads it in the background if it is stale (docs/internals/loads.md).
import { QuorateError } from '@quorate/protocol'
import { keyName } from '../api/key.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState } from '../compound/key-handle.ts'
import { REVALIDATE_PAUSE_MS } from '../limits.ts'
import { Budget } from './budget.ts'
import { type Fill, type FillResult, isStale, observationOf } from './fill.ts'
import type { Place } from './lease-queue.ts'
import { Load } from './load.ts'
import { loaderTimeout } from './timeout-errors.ts'
import { redated, waitForPlace } from './wait-for-place.ts'
import type { Waiter } from './waiter.ts'

/** Returns a servable value. A client runs at most one revalidation of a key, however many reads find the value stale. */
export function serveAndRevalidate<V>(
  fill: Fill<V>,
  seen: KeyState<V>,
  outcome: 'hit' | 'waited',
): FillResult<V> {
  const { leaseKey, waiters, times } = fill
  const value = seen.value as V
  if (!isStale(seen, times)) return { outcome, value }
  if (leaseKey !== null && waiters.find(keyName(leaseKey)) === undefined) revalidate(fill, seen, leaseKey)
  return { outcome: 'stale', value }
}

function revalidate<V>(fill: Fill<V>, seen: KeyState<V>, leaseKey: Uint8Array): void {
  const { waiters, scopes, times, cause } = fill
  const timeoutMs = Math.max(times.timeoutMs, times.keepMs)
  // The load runs under the name of the lease key. No call shares or aborts it there.
  const waiter = waiters.join(leaseKey, timeoutMs, waiters.loads)
  const leave = (): void => waiter.leave(undefined)
  void scopes.run({ timeoutMs, signal: undefined, cause }, async (scope) => {
    const place = waiters.leaseQueue.enter(false)
    const isDone = await reload(fill, seen, waiter, scope, place).catch(() => true)
    place.leave()
    const pauseMs = isDone ? 0 : Math.min(REVALIDATE_PAUSE_MS, scope.remainingMs)
    if (pauseMs <= 0) return leave()
    // Without a pause, every read would try again at once. The pause is no work, so neither `settled` nor the process waits for it.
    waiters.runtime.timers.after(pauseMs, leave).keepAlive?.(false)
  })
}

/** Resolves with false if another client is loading, or if the load failed. */
async function reload<V>(
  fill: Fill<V>,
  seen: KeyState<V>,
  waiter: Waiter,
  scope: DeadlineScope,
  place: Place,
): Promise<boolean> {
  const { timers } = fill.waiters.runtime
  let observation = observationOf(fill, seen, null, scope.now)
  if (place.granted !== null) {
    // The call's own `awayAfter` limits this wait, so that the loader keeps its share of the timeout.
    if (!(await waitForPlace(fill, place.granted, scope, new Budget(scope, fill.times, timers, null))))
      return false
    observation = redated(observation, scope.now)
  }
  const { timeout } = scope.callOptions(fill.times.timeoutMs)
  // A value that cannot be stored is useless here, so the load waits for the cluster as with `whenAway: 'fail'`.
  const times = {
    ...fill.times,
    loadsIfUnavailable: false,
    awayAfterMs: Infinity,
    requestTimeoutMs: fill.times.timeoutMs,
  }
  // An enclosing loader does not wait for a revalidation, so the two share no budget.
  const budget = new Budget(scope, times, timers, null)
  const load = new Load({ ...fill, times, prefetched: undefined, waiter, budget, scope })
  const loading = load.withLease(observation, timeout, place)
  scope.race(loading, () => loaderTimeout(waiter.maxMs)).catch((error: unknown) => load.abort(error))
  const end = await loading.catch((error: unknown) => ({ outcome: 'failed', error }) as const)
  if (typeof end === 'string') return end === 'outdated'
  const failure = end.outcome === 'failed' ? end : await load.writeFailure()
  if (failure === null) return true
  const { error } = failure
  // Closing the client is not a failure, so emit no event for it.
  if (!(error instanceof QuorateError && error.code === 'CLOSED')) fill.events.emit('error', { error })
  return false
}
