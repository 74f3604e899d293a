// Bounds the loaders of `getOrSet`, so that a client which always loads does not pass for one that fails no call.
import { TIMER_SLACK_MS } from './load-deadlines.ts'
import {
  describeCall,
  describeLoad,
  isLeased,
  isWithinOuterBudget,
  type KeyHistory,
  type LoaderRun,
  type LoadHistory,
  overlaps,
  SETTLE_MS,
  wasQuick,
} from './load-history.ts'

/** The most loads without a lease that a client may run at once for one key. */
const LEASELESS_MAX = 10

/** Returns why the load should not have started, or null. */
export function checkLoadCount(history: LoadHistory, key: KeyHistory, load: LoaderRun): string | null {
  const earlier = key.loads.slice(0, key.loads.indexOf(load))
  const subject = `${describeCall(key, load.call)} ran its loader at ${load.fromMs.toFixed(0)}`
  if (earlier.some(({ call }) => call === load.call)) return `${subject} for the second time`
  const leaseless = earlier.filter(
    ({ call, hasLease, toMs }) => call.client === load.call.client && !hasLease && toMs > load.fromMs,
  )
  if (!load.hasLease && leaseless.length >= LEASELESS_MAX)
    return `${subject} beside ${leaseless.length} other loads of its client without a lease`
  for (const other of earlier) {
    const reason = whyNeedless(history, key, load, other)
    if (reason !== null && isUndisturbed(history, key, other, load))
      return `${subject}, although ${describeLoad(other)} ${reason}`
  }
  return null
}

function whyNeedless(
  history: LoadHistory,
  key: KeyHistory,
  load: LoaderRun,
  other: LoaderRun,
): string | null {
  if (![load, other].every(({ call, fromMs }) => isWithinOuterBudget(history, call, fromMs))) return null
  // A call that began before the other load may have seen an earlier lease end without a value, and then waits no longer.
  if (other !== key.loads[0] && !(isLeased(history, other) && load.call.fromMs > other.fromMs)) return null
  const isOverdue = load.fromMs >= other.fromMs + history.timeoutMs - SETTLE_MS
  if (load.fromMs < other.toMs && !isOverdue) return 'was running'
  const loadedMs = dueToStoreMs(key, other)
  // A fault may make the log clock run twice as fast.
  if (loadedMs === null || load.fromMs < loadedMs || load.fromMs > loadedMs + key.ttlMs / 2) return null
  return !isOverdue || load.call.fromMs > loadedMs + SETTLE_MS ? 'should have stored its value' : null
}

/**
 * Returns when the load has a value to store, or null if it may store none. A load must go on for as long as any call of its client waits
 * for the key. Otherwise a loader that is slower than the timeout would never fill the cache.
 */
export function dueToStoreMs({ calls }: KeyHistory, { call, fromMs }: LoaderRun): number | null {
  if (call.loader.ends !== 'value') return null
  const loadedMs = fromMs + call.loader.afterMs
  let wantedUntilMs = call.toMs
  for (const later of calls)
    if (later.client === call.client && later.fromMs + SETTLE_MS < wantedUntilMs)
      wantedUntilMs = Math.max(wantedUntilMs, later.toMs)
  const marginMs = call.toMs >= loadedMs ? 0 : TIMER_SLACK_MS
  return wantedUntilMs >= loadedMs + marginMs ? loadedMs : null
}

/** Returns whether the cluster was quick and the row unchanged, from before the call of one load until the start of a later load. */
function isUndisturbed(history: LoadHistory, key: KeyHistory, first: LoaderRun, later: LoaderRun): boolean {
  const { fromMs } = first === key.loads[0] ? (key.calls[0] ?? first.call) : first.call
  return isUnchanged(key, fromMs, later.fromMs) && wasQuick(history, fromMs, later.fromMs)
}

export const isUnchanged = ({ changes }: KeyHistory, fromMs: number, toMs: number): boolean =>
  !changes.some((change) => overlaps(change, fromMs, toMs))
