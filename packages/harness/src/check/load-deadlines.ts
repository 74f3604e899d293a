// Checks that `getOrSet` fails no call that would succeed without a cache (docs/correctness.md).
//
// A call whose loader needs at most half of the timeout gets a value or a loader's error. A timeout is excused only if a single other load
// took the time that the call needed for its loader, or for a later load of its client that it shares. A load excuses nothing once the
// call's client has seen it run for a whole timeout. A call is also excused if another load was in the way of one of its nested calls.
import {
  describeCall,
  type Interval,
  isWithinBudget,
  type KeyHistory,
  type LoadCall,
  type LoadHistory,
  overlaps,
  PROBE_PAUSE_MS,
  slowestMs,
  wasStalled,
} from './load-history.ts'

/** The longest pause between two reads of a waiting call. */
const POLL_MS = 60
/** The round trips of a call that waits: the first read, the read that finds the lease gone, the lease, and two for the tags. */
const ROUND_TRIPS = 5
/** How late a timer may fire on a real machine without counting as a stall. */
export const TIMER_SLACK_MS = 25

export const isPromised = (history: LoadHistory, { client, loader, fromMs, toMs }: LoadCall): boolean =>
  loader.afterMs <= history.timeoutMs / 2 && !wasStalled(history, client, fromMs, toMs)

/** Returns what is wrong with the time or the rejection of the call, or null. */
export function checkDeadline(history: LoadHistory, key: KeyHistory, call: LoadCall): string | null {
  const { timeoutMs } = history
  const { client, fromMs, toMs, loader, outcome } = call
  if (wasStalled(history, client, fromMs, toMs)) return null
  if (toMs - fromMs > timeoutMs + TIMER_SLACK_MS) return `${describeCall(key, call)} outlasted its timeout`
  if (outcome?.type !== 'rejected') return null
  // A call that times out during a request has the code of that request, such as NO_LEADER.
  if (toMs - fromMs < timeoutMs - TIMER_SLACK_MS)
    return `${describeCall(key, call)} failed early with ${outcome.code}`
  if (!isPromised(history, call) || hasNestedWait(history, call)) return null
  const slowest = slowestMs(history, fromMs, toMs)
  // A call that has seen a lease cannot know that its next read will be slow, so it may give up on the cluster a second `awayAfter` later.
  const sawLease = key.leaseReads.some((read) => read.call === call)
  const clusterMsMax = sawLease ? timeoutMs : timeoutMs / 2
  const clusterMs = Math.min(clusterMsMax, POLL_MS + PROBE_PAUSE_MS + ROUND_TRIPS * slowest)
  const waitedMs = longestWaitMs(history, key, call, toMs)
  if (waitedMs !== null && waitedMs + clusterMs + loader.afterMs >= timeoutMs) return null
  for (const load of key.loads) {
    if (load.call === call || load.call.client !== client || load.fromMs < fromMs) continue
    if (load.fromMs > toMs || load.toMs < toMs) continue
    // The call shares this load instead of running its own loader.
    if ((longestWaitMs(history, key, call, load.fromMs) ?? 0) + clusterMs >= load.fromMs - fromMs) return null
  }
  const wait = waitedMs === null ? 'no other load' : `no other load for more than ${waitedMs.toFixed(0)} ms`
  return `${describeCall(key, call)} timed out, but had to wait for ${wait}; the slowest probe took ${slowest.toFixed(0)} ms`
}

/** Returns a message if a call with `awayAfter` and no other load in its way started its loader later than that, or else null. */
export function checkAwayAfter(history: LoadHistory, key: KeyHistory, call: LoadCall): string | null {
  const { client, fromMs, toMs, awayAfterMs } = call
  if (awayAfterMs === undefined || wasStalled(history, client, fromMs, toMs)) return null
  const waitedMs = (key.loads.find((load) => load.call === call)?.fromMs ?? toMs) - fromMs
  if (waitedMs <= awayAfterMs + TIMER_SLACK_MS) return null
  if (loadsSeenBy(history, key, call).some((seen) => overlaps(seen, fromMs, fromMs + waitedMs))) return null
  return `${describeCall(key, call)} waited ${waitedMs.toFixed(0)} ms for the cluster, with an awayAfter of ${awayAfterMs} ms`
}

/** Returns whether a call in the loader of `outer`, at any depth, may have waited for another load. */
const hasNestedWait = (history: LoadHistory, outer: LoadCall): boolean =>
  history.keys.some((key) =>
    key.calls.some(
      (call) =>
        call.outer === outer &&
        (longestWaitMs(history, key, call, Math.min(call.toMs, outer.toMs)) !== null ||
          hasNestedWait(history, call)),
    ),
  )

/** Another load, from the first time that a client saw it until the last. */
interface SeenLoad extends Interval {
  /** When the client certainly knew of the load. It ignores an answer that comes too late for its call. */
  readonly knownAtMs: number
  /** The remaining time of its lease at `toMs`; Infinity for a load of the client itself. */
  readonly remainingMs: number
}

/** Returns the longest time for which one other load may have held the call up before `untilMs`, or null if none did. */
function longestWaitMs(
  history: LoadHistory,
  key: KeyHistory,
  call: LoadCall,
  untilMs: number,
): number | null {
  const waits = loadsSeenBy(history, key, call).flatMap((seen) => {
    // A stalled client measures the timeout wrongly.
    const isTimed = !wasStalled(history, call.client, seen.fromMs, call.toMs)
    const overdueMs = isTimed ? seen.knownAtMs + history.timeoutMs : Infinity
    const ms = Math.min(seen.toMs, overdueMs, untilMs) - Math.max(seen.fromMs, call.fromMs)
    return ms < 0 ? [] : [{ seen, ms }]
  })
  // The lease of a dead holder counts together with the load that takes over, because the key should still have only one loader.
  const betweenReadsMs = POLL_MS + Math.min(slowestMs(history, call.fromMs, untilMs), history.timeoutMs)
  const expired = waits.filter(({ seen }) => seen.remainingMs <= betweenReadsMs + PROBE_PAUSE_MS)
  const totals = waits.map(({ seen, ms }) => {
    const before = expired.filter((wait) => wait.seen.toMs < seen.fromMs)
    return ms + Math.max(0, ...before.map((wait) => wait.ms))
  })
  return totals.length === 0 ? null : Math.max(...totals)
}

/** Returns the other loads that the call's client saw: its own loaders, and the leases that answers showed it. */
function loadsSeenBy(history: LoadHistory, { loads, leaseReads }: KeyHistory, call: LoadCall): SeenLoad[] {
  const leases = new Map<number, SeenLoad>()
  for (const { call: reader, lease, atMs, remainingMs } of leaseReads) {
    if (reader.client !== call.client) continue
    const { fromMs = atMs, knownAtMs = Infinity } = leases.get(lease) ?? {}
    const usedAtMs = isWithinBudget(history, reader, atMs) ? atMs : Infinity
    leases.set(lease, { fromMs, toMs: atMs, knownAtMs: Math.min(knownAtMs, usedAtMs), remainingMs })
  }
  const own = loads
    .filter((load) => load.call.client === call.client && load.call !== call)
    .map(({ fromMs, toMs }) => ({ fromMs, toMs, knownAtMs: fromMs, remainingMs: Infinity }))
  return [...leases.values(), ...own]
}
