// Checks that `getOrSet` fails no call that would succeed without a cache (docs/correctness.md).
//
// A call whose loader needs at most half of the timeout gets a value or a loader's error. A timeout is excused only if a single other load
// took the time that the call needed for its loader, or for a later load of its client that it shares. A load excuses nothing once the
// call's client has seen it run for a whole timeout. The time for which nested calls wait for other loads counts as the loader's, and so
// do their quick hits.
import {
  describeCall,
  type Interval,
  isWithinBudget,
  type KeyHistory,
  type LoadCall,
  type LoaderRun,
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
  const nested = nestedCalls(history, call)
  const nestedWaits = nested.flatMap((inner) => waitsForLoads(history, inner.key, inner.call))
  const nestedWaitMs = coveredMs(nestedWaits, toMs)
  const hits = nested.map((inner) => inner.call).filter((inner) => isQuickHit(history, inner))
  const loaderMs = loader.afterMs + coveredMs([...nestedWaits, ...hits], toMs)
  if (loaderMs > timeoutMs / 2) return null
  const slowest = slowestMs(history, fromMs, toMs)
  // A call that has seen a lease cannot know that its next read will be slow, so it may give up on the cluster a second `awayAfter` later.
  const sawLease = key.leaseReads.some((read) => read.call === call)
  const clusterMsMax = sawLease ? timeoutMs : timeoutMs / 2
  const requestsMs = POLL_MS + PROBE_PAUSE_MS + ROUND_TRIPS * slowest
  const clusterMs = Math.min(clusterMsMax, (1 + nested.length) * requestsMs)
  const waitedMs = longestWaitMs(history, key, call, toMs)
  if (waitedMs !== null && waitedMs + clusterMs + loaderMs >= timeoutMs) return null
  // A load that the call shares takes the place of its own loader.
  const isSharing = shareableLoads(key, call, toMs).some(
    (load) =>
      load.toMs >= toMs &&
      (longestWaitMs(history, key, call, load.fromMs) ?? 0) + clusterMs >= load.fromMs - fromMs,
  )
  if (isSharing) return null
  const wait = waitedMs === null ? 'no other load' : `no other load for more than ${waitedMs.toFixed(0)} ms`
  const nestedWait =
    nested.length === 0
      ? ''
      : `; its nested calls waited at most ${nestedWaitMs.toFixed(0)} ms for other loads`
  return `${describeCall(key, call)} timed out, but had to wait for ${wait}${nestedWait}; the slowest probe took ${slowest.toFixed(0)} ms`
}

/** Returns a message if a call with `awayAfter` and no other load in its way started its loader later than that, or else null. */
export function checkAwayAfter(history: LoadHistory, key: KeyHistory, call: LoadCall): string | null {
  const { client, fromMs, toMs, awayAfterMs } = call
  if (awayAfterMs === undefined || wasStalled(history, client, fromMs, toMs)) return null
  const waitedMs = waitEndMs(key, call) - fromMs
  if (waitedMs <= awayAfterMs + TIMER_SLACK_MS) return null
  if (loadsSeenBy(history, key, call).some((seen) => overlaps(seen, fromMs, fromMs + waitedMs))) return null
  return `${describeCall(key, call)} waited ${waitedMs.toFixed(0)} ms for the cluster, with an awayAfter of ${awayAfterMs} ms`
}

/** Returns when the call started its loader, or when it ended if it ran no loader. */
const waitEndMs = ({ loads }: KeyHistory, call: LoadCall): number =>
  loads.find((load) => load.call === call)?.fromMs ?? call.toMs

/** Returns the loads that other calls of the same client started between the start of the call and `untilMs`. */
const shareableLoads = ({ loads }: KeyHistory, call: LoadCall, untilMs: number): LoaderRun[] =>
  loads.filter(
    ({ call: owner, fromMs }) =>
      owner !== call && owner.client === call.client && fromMs >= call.fromMs && fromMs <= untilMs,
  )

/** Returns the calls in the loader of `outer`, at any depth. */
const nestedCalls = (history: LoadHistory, outer: LoadCall): { key: KeyHistory; call: LoadCall }[] =>
  history.keys.flatMap((key) =>
    key.calls.flatMap((call) => (call.outer === outer ? [{ key, call }, ...nestedCalls(history, call)] : [])),
  )

/** Whether the call got the value of another call's load in a quick hit (docs/internals/loads.md, "Nested calls"). */
function isQuickHit({ timeoutMs }: LoadHistory, call: LoadCall): boolean {
  const { outcome, fromMs, toMs } = call
  return (
    outcome?.type === 'value' && outcome.load.call !== call && toMs - fromMs <= Math.min(100, timeoutMs / 20)
  )
}

/** Returns the times in which the call may have waited for other loads. They may overlap. */
function waitsForLoads(history: LoadHistory, key: KeyHistory, call: LoadCall): Interval[] {
  const { fromMs } = call
  const toMs = waitEndMs(key, call)
  // A shared load with a lease also reads its tags before the loader, and writes its value afterwards. The history has neither time.
  if (shareableLoads(key, call, toMs).some(({ hasLease }) => hasLease)) return [{ fromMs, toMs }]
  return loadsSeenBy(history, key, call)
    .filter((seen) => overlaps(seen, fromMs, toMs))
    .map((seen) => ({ fromMs: Math.max(seen.fromMs, fromMs), toMs: Math.min(seen.toMs + POLL_MS, toMs) }))
}

/** Returns the time before `untilMs` that at least one of the intervals covers, so that parallel waits count once. */
function coveredMs(intervals: readonly Interval[], untilMs: number): number {
  let totalMs = 0
  let countedUntilMs = -Infinity
  for (const { fromMs, toMs } of intervals.toSorted((a, b) => a.fromMs - b.fromMs)) {
    totalMs += Math.max(0, Math.min(toMs, untilMs) - Math.max(fromMs, countedUntilMs))
    countedUntilMs = Math.max(countedUntilMs, toMs)
  }
  return totalMs
}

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
