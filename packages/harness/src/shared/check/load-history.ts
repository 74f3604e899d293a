// What the workload `loads` records and `check/loads.ts` judges. All times are true times in ms, whatever a client's clock shows.

/** `toMs` is Infinity until the end is known. */
export interface Interval {
  readonly fromMs: number
  toMs: number
}

/** What a loader does unless it is aborted. */
export interface LoaderPlan {
  readonly ends: 'value' | 'nothing' | 'error'
  /** Infinity for a loader that hangs. With nested calls, it bounds the loader's own time (docs/internals/loads.md, "Nested calls"). */
  readonly afterMs: number
}

/** One `getOrSet`. A call whose client has crashed ends at the crash, and has no `outcome`. */
export interface LoadCall extends Interval {
  readonly client: string
  readonly loader: LoaderPlan
  readonly awayAfterMs?: number | undefined
  /** Whether the call leaves out the `staleIfError` of its key's other calls. */
  readonly refusesStale?: boolean
  /** The call whose loader made this call. */
  readonly outer?: LoadCall | undefined
  outcome?: CallOutcome
}

export type CallOutcome =
  | { readonly type: 'value' | 'error'; readonly load: LoaderRun }
  | { readonly type: 'nothing' }
  | { readonly type: 'rejected'; readonly code: string }

/** One run of a call's loader. It ends when the loader settles, its signal aborts, or its client crashes. */
export interface LoaderRun extends Interval {
  readonly call: LoadCall
  /** The revision of the row, which the loader reads at its start. */
  readonly revision: number
  /** Whether the call had written a lease before. */
  readonly hasLease: boolean
}

/** A change of the row, and the `del` or `invalidate` after it. If that fails, it may take effect at any time, so it never ends. */
export interface RowChange extends Interval {
  readonly revision: number
}

/** An answer that showed a call an unexpired fill lease. */
export interface LeaseRead {
  readonly call: LoadCall
  /** Identifies the lease across its renewals. */
  readonly lease: number
  /** The time until the lease expires, unless it is renewed. */
  readonly remainingMs: number
  readonly atMs: number
}

/** Each list is in the order of its start times. */
export interface KeyHistory {
  readonly key: string
  readonly ttlMs: number
  readonly hasStaleIfError: boolean
  readonly calls: LoadCall[]
  readonly loads: LoaderRun[]
  readonly changes: RowChange[]
  readonly leaseReads: LeaseRead[]
}

/** A request that measures how quickly the cluster answers a client. */
export interface Probe extends Interval {
  hasFailed: boolean
}

/** A time in which a client was paused, or its clock ran at a wrong rate. */
export interface Stall extends Interval {
  readonly client: string
}

export interface LoadHistory {
  /** The `timeout` of every call. */
  readonly timeoutMs: number
  readonly keys: KeyHistory[]
  readonly probes: Probe[]
  readonly stalls: Stall[]
}

/** The pause between two probes of a client. A request can be this much slower than any probe. */
export const PROBE_PAUSE_MS = 60

export const overlaps = (one: Interval, fromMs: number, toMs: number): boolean =>
  one.fromMs <= toMs && one.toMs >= fromMs

/** Returns the duration of the slowest probe of any client in this time, or Infinity if one failed or a client was stalled. */
export function slowestMs({ probes, stalls }: LoadHistory, fromMs: number, toMs: number): number {
  if (stalls.some((stall) => overlaps(stall, fromMs, toMs))) return Infinity
  let slowest = 0
  for (const probe of probes)
    if (overlaps(probe, fromMs - PROBE_PAUSE_MS, toMs + PROBE_PAUSE_MS))
      slowest = Math.max(slowest, probe.hasFailed ? Infinity : probe.toMs - probe.fromMs)
  return slowest
}

export const wasStalled = ({ stalls }: LoadHistory, client: string, fromMs: number, toMs: number): boolean =>
  stalls.some((stall) => stall.client === client && overlaps(stall, fromMs, toMs))

/** With probes up to this duration, the client has no reason to give up on the cluster, and no lease expires between two renewals. */
const QUICK_MS = 45

export const wasQuick = (history: LoadHistory, fromMs: number, toMs: number): boolean =>
  slowestMs(history, fromMs, toMs) <= QUICK_MS

/** The time in which a quick cluster answers the requests that precede or follow a load. */
export const SETTLE_MS: number = PROBE_PAUSE_MS + 4 * QUICK_MS

/** Returns whether the call certainly still waited for the cluster at this time, and so used an answer that arrived then. */
export const isWithinBudget = (history: LoadHistory, call: LoadCall, atMs: number): boolean =>
  atMs < call.toMs &&
  atMs - call.fromMs < 0.9 * (call.awayAfterMs ?? history.timeoutMs / 3) &&
  isWithinOuterBudget(history, call, atMs)

/** Returns whether all enclosing calls certainly had time left for the cluster. Otherwise a nested call may skip the cache. */
export const isWithinOuterBudget = (history: LoadHistory, { outer }: LoadCall, atMs: number): boolean =>
  outer === undefined || isWithinBudget(history, outer, atMs)

/** Returns whether the load certainly ran under its lease. A call that runs out of time for the cluster gives its lease back. */
export const isLeased = (history: LoadHistory, { hasLease, fromMs, call }: LoaderRun): boolean =>
  hasLease && isWithinBudget(history, call, fromMs)

export const describeCall = ({ key }: KeyHistory, { client, fromMs, toMs, loader }: LoadCall): string =>
  `${client}'s getOrSet of ${key} [${fromMs.toFixed(0)}, ${toMs.toFixed(0)}] (loader: ${loader.ends} after ${loader.afterMs.toFixed(0)} ms)`

export const describeLoad = ({ call, fromMs, toMs, hasLease }: LoaderRun): string =>
  `${call.client}'s load ${hasLease ? 'with' : 'without'} a lease [${fromMs.toFixed(0)}, ${toMs.toFixed(0)}]`
