// Checks what `getOrSet` returns: nothing from before a deletion or an invalidation, and an expired value only as `staleIfError` allows.
import { dueToStoreMs, isUnchanged } from './load-counts.ts'
import { TIMER_SLACK_MS } from './load-deadlines.ts'
import {
  describeCall,
  describeLoad,
  isLeased,
  type KeyHistory,
  type LoadCall,
  type LoaderRun,
  type LoadHistory,
  overlaps,
  SETTLE_MS,
  wasQuick,
} from './load-history.ts'

/** Returns what is wrong with the call's value or error, or null. */
export function checkResult(history: LoadHistory, key: KeyHistory, call: LoadCall): string | null {
  const problem = problemOf(history, key, call)
  return problem === null ? null : `${describeCall(key, call)} ${problem}`
}

function problemOf(history: LoadHistory, key: KeyHistory, call: LoadCall): string | null {
  const { outcome } = call
  if (outcome === undefined || outcome.type === 'rejected') return null
  if (outcome.type === 'value') return problemOfValue(history, key, call, outcome.load)
  if (outcome.type === 'nothing')
    return key.loads.some((load) => load.call.loader.ends === 'nothing' && isShareable(load, call))
      ? null
      : 'returned undefined, which no load of its client that began after the call had returned'
  if (!isShareable(outcome.load, call)) return `got the error of ${describeLoad(outcome.load)}`
  const stored = acceptsStale(key, call)
    ? key.loads.find((load) => isStoredFor(history, key, load, call))
    : undefined
  return stored === undefined ? null : `got an error instead of the value of ${describeLoad(stored)}`
}

function problemOfValue(
  history: LoadHistory,
  key: KeyHistory,
  call: LoadCall,
  load: LoaderRun,
): string | null {
  // A call whose own loader has failed reads the key again, so it must obey the changes up to that failure.
  const failed = key.loads.find((own) => own.call === call && hasFailed(own) && own.toMs <= call.toMs)
  const readAtMs = failed?.toMs ?? call.fromMs
  const missed = key.changes.find(({ revision, toMs }) => revision > load.revision && toMs < readAtMs)
  if (missed !== undefined)
    return `returned revision ${load.revision}, although the change to revision ${missed.revision} was complete at ${missed.toMs.toFixed(0)}`
  if (!isExpired(history, key, load, call)) return null
  const hasTimedOut = call.toMs - call.fromMs >= history.timeoutMs / 2 + TIMER_SLACK_MS
  const hasSeenFailure = key.loads.some(
    (other) => hasFailed(other) && overlaps(other, call.fromMs - SETTLE_MS, call.toMs),
  )
  return acceptsStale(key, call) && (hasTimedOut || hasSeenFailure)
    ? null
    : `returned the expired value of ${describeLoad(load)}, although ${call.refusesStale ? 'it accepts none' : 'no load failed or timed out'}`
}

const acceptsStale = (key: KeyHistory, call: LoadCall): boolean => key.hasStaleIfError && !call.refusesStale

/** An outcome that is not stored may be older than a change of the row, unless its load began after the call. */
const isShareable = (load: LoaderRun, call: LoadCall): boolean =>
  load.call.client === call.client && load.fromMs >= call.fromMs && load.toMs <= call.toMs

const hasFailed = ({ call, fromMs, toMs }: LoaderRun): boolean =>
  call.loader.ends === 'error' && toMs >= fromMs + call.loader.afterMs - 1

/** Returns whether the load's value was certainly past its `ttl` at the call. A fault may halve the rate of the log clock. */
export const isExpired = (history: LoadHistory, key: KeyHistory, load: LoaderRun, call: LoadCall): boolean =>
  call.fromMs > load.toMs + SETTLE_MS + 2 * key.ttlMs && wasQuick(history, load.toMs, call.fromMs)

/** Returns whether the value of the load, or of a later one, was certainly in the cache throughout the call. */
function isStoredFor(history: LoadHistory, key: KeyHistory, load: LoaderRun, call: LoadCall): boolean {
  const loadedMs = isLeased(history, load) ? dueToStoreMs(key, load) : null
  if (loadedMs === null || loadedMs + SETTLE_MS > call.fromMs) return false
  // The second read needs time, and a loader that finds nothing deletes the old value.
  if (call.toMs > call.fromMs + history.timeoutMs - SETTLE_MS) return false
  if (key.loads.some((other) => other.call.loader.ends === 'nothing' && other.fromMs <= call.toMs))
    return false
  return isUnchanged(key, load.call.fromMs, call.toMs) && wasQuick(history, load.call.fromMs, call.toMs)
}
