// The wait of a miss or a revalidation in the lease queue.
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { Budget } from './budget.ts'
import type { Fill, Observation } from './fill.ts'
import { queueTimeout } from './timeout-errors.ts'

/** Resolves with false, and reports that, if the budget ends first. @throws QuorateError as `DeadlineScope.race` does. */
export async function waitForPlace<V>(
  fill: Fill<V>,
  granted: Promise<void>,
  scope: DeadlineScope,
  budget: Budget,
): Promise<boolean> {
  const end = await budget.within(scope.race(granted, () => queueTimeout(fill.times.timeoutMs)))
  const isInTime = end !== null && budget.remainingMs > 0
  if (!isInTime) fill.waiters.lateLoads.report(fill, 'queue')
  return isInTime
}

/**
 * Returns the read as if it began `now`, because a lease that is dated from before the queue may expire before it is requested. The log
 * time errs on the late side, which blocks nobody for longer: the lease's entry has a time to live too.
 */
export function redated<V>(seen: Observation<V>, now: number): Observation<V> {
  return { ...seen, lease: { ...seen.lease, t: seen.lease.t + Math.floor(now - seen.readAt) }, readAt: now }
}
