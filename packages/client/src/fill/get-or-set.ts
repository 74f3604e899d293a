// Ensures that only one loader runs per key in the whole cluster. The fill lease is an entry at the key itself, and the loaded value is
// written only if that entry's version is unchanged (H9, H10). The reasons are in decision 20.
//
// While the cluster is away or refuses writes, or the values of a key cannot be stored, each process loads for itself:
// - Callers of a key share a load, but never one that began before their call, because the application's data may have changed since.
// - A caller that finds such a load waits a tenth of its `timeout` for it to end, and then starts another. So at most ten loaders of a
//   key overlap in a process, and each has nearly nine tenths of the `timeout`.
// - If the last loader took less than two fifths of the `timeout`, the caller waits up to 1.25 times as long as that loader took, so that
//   quick loaders do not overlap.
import type { FillTimes, LoadContext, Loader } from '../api/get-or-set-options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import type { Events } from '../observe/events.ts'
import type { Codec } from '../values/codec.ts'
import { leaseUntilOf } from './lease.ts'
import type { FillTags } from './load-metadata.ts'
import { Load } from './load.ts'
import { checkNotRecursive } from './recursion-guard.ts'
import { loaderTimeout, waiterTimeout } from './timeout-errors.ts'
import type { Waiter, Waiters } from './waiters.ts'

export interface Fill<V> {
  readonly key: Uint8Array
  readonly waiters: Waiters
  readonly scopes: DeadlineScopes
  readonly events: Events
  readonly access: KeyHandle<V>
  /** The codec as reads use it, for copies of a value that was not stored. */
  readonly codec: Codec
  readonly loader: Loader<V, LoadContext>
  readonly tags: FillTags
  readonly times: FillTimes
  /** Called when the value is in its stale-while-revalidate window. May start a background reload. */
  readonly stale: (seen: KeyState<V>) => void
}

/**
 * Returns the key's value, loading it on a miss.
 *
 * Every caller does its own linearizable read, even after waiting. A call that starts after a deletion therefore never gets a value loaded
 * before that deletion.
 *
 * Deleting or writing the key replaces the lease, so a load that is already running does not store its value (the leases of Nishtala et
 * al., Scaling Memcache at Facebook, NSDI 2013, 3.2.1).
 */
export async function getOrSet<V>(fill: Fill<V>, scope: DeadlineScope): Promise<V> {
  const { key, waiters, access, codec, times } = fill
  const calledAt = scope.now
  const knownLoads = waiters.loads
  let holder = { load: 0, since: calledAt }
  let waiter: Waiter | null = null
  let failure: unknown
  try {
    for (;;) {
      const readAt = scope.now
      const seen = await tryRead(access, times, scope)
      if (seen?.value !== undefined) {
        if (isStale(seen, times)) fill.stale(seen)
        return seen.value
      }
      if (waiter === null) checkNotRecursive(waiters, key)
      waiter ??= waiters.join(key, times.timeoutMs)
      const missed = waiter.sharedOutcomeSince(knownLoads)
      if (missed !== null) return missed(codec) as V
      const leaseUntil = seen === null ? 0 : leaseUntilOf(seen)
      // `leaseUntil` and `seen.t` are both log clock times, so lease expiry never depends on a client's clock.
      const isFree = seen === null ? !waiter.isLoading : leaseUntil <= seen.t && waiter.isFreeSince(readAt)
      // A load without a lease stores nothing for later callers, and they must not share it. Waiting for it could use up their time.
      const mayOverlap = times.loadsIfUnavailable && (seen === null || leaseUntil <= seen.t)
      const waitMs = mayOverlap
        ? calledAt + waiter.waitLimitMs(knownLoads, times.timeoutMs) - scope.now
        : Number.POSITIVE_INFINITY
      if (isFree || waitMs <= 0) {
        // The read may have ended after the deadline, for example in a paused process. This then throws TIMEOUT.
        const { timeout } = scope.callOptions(times.requestTimeoutMs)
        const load = new Load({ ...fill, waiter, isAborted: () => scope.isAborted })
        const loading = load.run(seen, readAt, timeout)
        if (times.keepMs > 0) keepLoading(fill, loading)
        const loaded = await scope.race(loading, () => loaderTimeout(times.timeoutMs))
        if (loaded === 'late') continue
        if (loaded !== 'lost') return loaded.value
      }
      const load = leaseUntil % 1
      if (load !== holder.load) holder = { load, since: scope.now }
      const woken = seen === null ? waiter.nextEnd(waitMs) : waiter.nextPoll(scope.now - holder.since)
      await scope.race(woken, () => waiterTimeout(times.timeoutMs))
      const end = waiter.sharedOutcomeSince(knownLoads)
      if (end !== null) return end(codec) as V
    }
  } catch (error) {
    // If the value was loaded and only its write is taking too long, return the value anyway.
    const loaded = scope.isAborted ? null : waiter?.loadedSince(knownLoads)
    if (loaded) return loaded(codec) as V
    failure = error
    throw error
  } finally {
    waiter?.leave(failure)
  }
}

/** Waits for the load as one more caller, so that it is not aborted when the real callers give up. */
function keepLoading<V>({ key, waiters, scopes, times }: Fill<V>, loading: Promise<unknown>): void {
  const waiter = waiters.join(key, times.keepMs)
  scopes
    .run({ timeoutMs: times.keepMs, signal: undefined, isBackground: true }, (scope) => {
      scope.check()
      return scope.race(loading, () => loaderTimeout(times.keepMs))
    })
    .then(
      () => waiter.leave(undefined),
      (error: unknown) => waiter.leave(error),
    )
}

/** Reads the key. Resolves with null if the cluster is unavailable and the options allow loading without it. */
async function tryRead<V>(
  access: KeyHandle<V>,
  times: FillTimes,
  scope: DeadlineScope,
): Promise<KeyState<V> | null> {
  try {
    return await access.read(scope.callOptions(times.requestTimeoutMs))
  } catch (error) {
    if (times.loadsIfUnavailable && isUnavailable(error) && scope.remainingMs > 0) return null
    throw error
  }
}

/** Whether the value was softly invalidated, or is past its `ttl` and inside its stale-while-revalidate window. */
export function isStale({ expiresAt, t, freshness }: KeyState, { staleMs }: FillTimes): boolean {
  return freshness === 'stale' || (staleMs > 0 && expiresAt > 0 && t >= expiresAt - staleMs)
}
