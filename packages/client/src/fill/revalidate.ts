// Loads a value anew while the old one is still served. The fill lease is an entry beside the key, so that readers do not see it.
import { FILL_LEASE_PREFIX, limits, QuorateError } from '@quorate/protocol'
import type { FillTimes, Loader } from '../api/get-or-set-options.ts'
import { keyName } from '../api/key.ts'
import { isUncacheable } from '../calls/failures.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import { REVALIDATE_PAUSE_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import { callLoader } from './call-loader.ts'
import { FillLease } from './lease.ts'
import { loaderTimeout } from './timeout-errors.ts'
import { markUncacheable, notCachedError } from './uncacheable.ts'
import type { Waiters } from './waiters.ts'

/** Returns the key of the lease; null if it would be too long. The value of such a key is only loaded anew when it is gone. */
export function leaseKeyOf(key: Uint8Array): Uint8Array | null {
  if (FILL_LEASE_PREFIX.byteLength + key.byteLength > limits.keyBytes) return null
  const leaseKey = new Uint8Array(FILL_LEASE_PREFIX.byteLength + key.byteLength)
  leaseKey.set(FILL_LEASE_PREFIX)
  leaseKey.set(key, FILL_LEASE_PREFIX.byteLength)
  return leaseKey
}

export interface Revalidation<V> {
  readonly key: Uint8Array
  readonly access: KeyHandle<V>
  /** Access to the key of the lease. */
  readonly lease: KeyHandle
  readonly loader: Loader<V>
  readonly times: FillTimes
}

/** The background loads of one client: at most one for each key, however many reads find its value stale. */
export class Revalidations {
  readonly #scopes: DeadlineScopes
  readonly #events: Events
  readonly #waiters: Waiters
  readonly #keys = new Set<string>()

  constructor(scopes: DeadlineScopes, events: Events, waiters: Waiters) {
    this.#scopes = scopes
    this.#events = events
    this.#waiters = waiters
  }

  /** Begins to load the value anew, unless that is already going on. */
  start<V>(seen: KeyState<V>, revalidation: Revalidation<V>): void {
    const name = keyName(revalidation.key)
    if (this.#keys.has(name)) return
    this.#keys.add(name)
    const { timeoutMs } = revalidation.times
    void this.#scopes
      .run({ timeoutMs, signal: undefined, isBackground: true }, async (scope) => {
        const isDone = await this.#waiters.held(this.#attempt(seen, revalidation, scope))
        // Another client loads, or the load failed: without a pause every read would try again at once.
        if (!isDone) await scope.pause(REVALIDATE_PAUSE_MS, REVALIDATE_PAUSE_MS)
      })
      .catch(() => undefined)
      .finally(() => this.#keys.delete(name))
  }

  async #attempt<V>(
    seen: KeyState<V>,
    revalidation: Revalidation<V>,
    scope: DeadlineScope,
  ): Promise<boolean> {
    const { access, loader, times } = revalidation
    const { leaseMs } = times
    const { timers, random } = this.#waiters.runtime
    let lease: FillLease | null = null
    const heldAt = scope.now
    try {
      const leaseUntil = seen.t + leaseMs + random.next()
      const taken = await revalidation.lease.writeLease(
        { version: 0 },
        { leaseMs, leaseUntil },
        scope.callOptions(),
      )
      if (!taken.applied) return false
      lease = new FillLease(revalidation.lease, { version: taken.version, leaseUntil }, times, timers)
      // Another client may have loaded the value between the read that found it stale and the lease.
      const now = await access.read(scope.callOptions())
      if (now.version !== seen.version) return true
      // The answers took so long that the lease is over, and another client may have it.
      if (scope.now - heldAt >= leaseMs) return false
      const value = await loadWithin(scope, loader, times)
      // Written only if the entry still has the version that was read: a deletion or another write since then wins.
      if (value === undefined) await access.remove(seen.version)
      else await this.#replace(seen, value, revalidation, scope)
      return true
    } catch (error) {
      // No event if the client was closed: that is no failure.
      if (!(error instanceof QuorateError && error.code === 'CLOSED')) this.#events.emit('error', { error })
      return false
    } finally {
      if (lease !== null) void this.#waiters.held(lease.release())
    }
  }

  /** Writes the new value. If no cluster can keep it, the old one goes all the same: it would be served until its end. */
  async #replace<V>(
    seen: KeyState<V>,
    value: V,
    revalidation: Revalidation<V>,
    scope: DeadlineScope,
  ): Promise<void> {
    const { key, access, times } = revalidation
    try {
      await access.replace(seen, value, { ...scope.callOptions(), ttl: times.ttl })
    } catch (error) {
      if (!isUncacheable(error)) throw error
      this.#events.emit('error', { error: notCachedError(key, error) })
      await markUncacheable(access, seen)
    }
  }
}

/** Loads until the span ends. Nobody waits for the value, so its deadline is the only end of a loader that hangs. */
async function loadWithin<V>(scope: DeadlineScope, loader: Loader<V>, { timeoutMs }: FillTimes): Promise<V> {
  scope.check()
  const controller = new AbortController()
  try {
    return await scope.race(callLoader(loader, controller.signal), () => loaderTimeout(timeoutMs))
  } catch (error) {
    controller.abort(error)
    throw error
  }
}
