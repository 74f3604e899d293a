// Decides whether a `getOrSet` that missed serves, waits, loads or gives up on the cluster (docs/internals/loads.md). All of it is pure.
//
// After a load without a value, the holder's own callers take the next lease at once, so other processes would wait until they time out. A
// call that sees a lease go before its expiry therefore waits for no other. That costs one loader per process, also after a deletion during
// a load, which looks the same. A marker would tell the two apart, but it suspends leases for every caller, and makes `ifAbsent` fail.
//
// A load beside a hung one takes no lease, and its caller keeps reading, because the first load may only be slow and must still fill the
// cache. The price is that a hung load keeps its key out of the cache for up to `FILL_LOAD_MS`.
//
// After a wait for another load, the requests of a call have the whole `awayAfter` again, and a load that it shares takes the place of its
// own.
import type { FillTimes } from '../api/get-or-set-options.ts'
import { FILL_LEASES_MAX, FILL_LOADS_MAX, FILL_SLOWDOWN } from '../limits.ts'
import { shortIdOf } from './load-id.ts'
import { type LoadState, startedAfter } from './load-state.ts'

/** The leases that the reads of one call have found. */
export interface SeenLeases {
  /** When the lease of the last read expires, in ms on the log clock; 0 if the lease was free. */
  readonly until: number
  /** For how long this client has seen the load of that lease run. */
  readonly ageMs: number
  readonly expired: number
  /** How often the call has failed to acquire the lease since it last saw one. */
  readonly lostRaces: number
  /** Whether the call no longer expects a value from the holder of a lease. */
  readonly hasWaitedInVain: boolean
}

export const NO_LEASES: SeenLeases = { until: 0, ageMs: 0, expired: 0, lostRaces: 0, hasWaitedInVain: false }

/** This client's loads of the key, as one call sees them. */
export interface LocalLoads {
  readonly running: readonly LoadState[]
  /** The client's number of loads at the start of the call. */
  readonly knownLoads: number
  /** Whether a load that started after the call has a result, a value that it is still writing, or one that lost to a newer value. */
  readonly result: 'none' | 'unwritten' | 'superseded' | 'ready'
  /** How long the latest loader took. Infinity until one has ended. */
  readonly loaderMs: number
}

export interface Situation {
  readonly times: FillTimes
  /** The result of the last read, which began at `readAt`. It is `away` once the call does without the cluster. */
  readonly found: 'value' | 'lease' | 'marker' | 'nothing' | 'away'
  readonly readAt: number
  readonly leases: SeenLeases
  readonly local: LocalLoads
  readonly elapsedMs: number
  /** How much longer the call may wait for the cluster. */
  readonly budgetMs: number
  /** Whether the call runs inside a loader that has no time left for waiting. */
  readonly isOuterSpent: boolean
}

export type FillStep =
  | { readonly name: 'serve' | 'share' | 'wait-for-lease' | 'pause' | 'give-up' }
  | { readonly name: 'acquire' | 'load-beside-lease' | 'load-without-lease' }
  | { readonly name: 'wait-for-turn'; readonly ms: number }

export function nextStep(situation: Situation): FillStep {
  const { times, found, leases, local, budgetMs } = situation
  if (found === 'value') return { name: 'serve' }
  if (local.result === 'ready') return { name: 'share' }
  switch (found) {
    case 'lease':
      return { name: leases.hasWaitedInVain ? 'load-beside-lease' : 'wait-for-lease' }
    case 'nothing':
      // Loads without a value can be so quick that no read sees their leases, so the races need a limit of their own.
      if (times.loadsIfUnavailable && leases.lostRaces >= FILL_LEASES_MAX) return { name: 'give-up' }
      if (budgetMs === 0) return { name: 'give-up' }
      return { name: mayAcquire(situation) ? 'acquire' : 'pause' }
    case 'marker':
      // With a lease, other clients would wait for this load, and then have to load the value themselves anyway.
      return { name: untilTurnMs(situation) > 0 ? 'pause' : 'load-without-lease' }
    case 'away': {
      // The call has waited for that load, and may have no time left for its own.
      if (local.result === 'superseded') return { name: 'share' }
      const ms = untilTurnMs(situation)
      return ms > 0 ? { name: 'wait-for-turn', ms } : { name: 'load-without-lease' }
    }
  }
}

/** Adds a read at the log time `t`, which found no value. */
export function afterRead(
  before: SeenLeases,
  { until, ageMs, t }: Pick<SeenLeases, 'until' | 'ageMs'> & { readonly t: number },
  { timeoutMs, isRenewed, keepMs, loadsIfUnavailable }: FillTimes,
): SeenLeases {
  // With `lease` or `keepLoading`, the caller has said how long a load may take.
  const isHung = ageMs >= timeoutMs && isRenewed && keepMs === 0
  const isGone = before.until > 0 && (until === 0 || shortIdOf(until) !== shortIdOf(before.until))
  // A lease that is gone before its expiry has produced no value, and the next one is likely to end the same way. A lease that has expired
  // probably had a holder that died, so the next holder is worth waiting for.
  const isReleased = isGone && t < Math.floor(before.until)
  const expired = before.expired + (isGone && !isReleased ? 1 : 0)
  const isInVain = before.hasWaitedInVain || isHung || isReleased || expired >= FILL_LEASES_MAX
  const lostRaces = until > 0 ? 0 : before.lostRaces
  return { until, ageMs, expired, lostRaces, hasWaitedInVain: isInVain && loadsIfUnavailable }
}

function mayAcquire({ times, readAt, local }: Situation): boolean {
  const mustWaitFor = (load: LoadState): boolean => {
    // The read may have missed a lease of this client that is still unconfirmed, or was confirmed later.
    if (load.name === 'acquiring') return true
    if (load.name === 'leased') return load.heldAt > readAt
    return startedAfter(load, local.knownLoads) || !times.loadsIfUnavailable
  }
  return (local.result === 'none' || local.result === 'superseded') && !local.running.some(mustWaitFor)
}

/**
 * Returns how long the call must still wait before it loads without a lease; Infinity if a load has to end first. A call cannot share an
 * earlier load, so it starts its own after a tenth of its timeout. Starting at once would run a loader for every call during an outage.
 * Waiting for the end would fail every late caller of a loader that needs over half of the timeout.
 */
function untilTurnMs({ times, local, elapsedMs, isOuterSpent }: Situation): number {
  const { running, knownLoads, loaderMs } = local
  if (!times.loadsIfUnavailable) return running.length === 0 ? 0 : Infinity
  const unleased = running.filter(({ name }) => name === 'marked' || name === 'unstored').length
  if (unleased >= FILL_LOADS_MAX || running.some((load) => startedAfter(load, knownLoads))) return Infinity
  if (unleased === 0 || isOuterSpent) return 0
  const leastMs = times.timeoutMs / FILL_LOADS_MAX
  const expectedMs = FILL_SLOWDOWN * loaderMs
  // If the loader is known to fit into the timeout twice, the caller has time to let the running load end first.
  const turnMs = 2 * expectedMs <= times.timeoutMs ? Math.max(leastMs, expectedMs) : leastMs
  return turnMs - elapsedMs
}
