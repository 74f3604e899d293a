// Reloads a value in the background while the old value is still served. The fill lease is stored under a separate key, so readers do not
// see it.
import { KeySet, QuorateError } from '@quorate/protocol'
import type { FillTimes, LoadContext, Loader } from '../api/get-or-set-options.ts'
import { keyName } from '../api/key.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { DeadlineScope, DeadlineScopes } from '../compound/deadline-scope.ts'
import { REVALIDATE_PAUSE_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { Codec } from '../values/codec.ts'
import { callLoader } from './call-loader.ts'
import { acquireLease, ExistingEntry, type FillLease } from './lease.ts'
import { type FillTags, LoadMetadata } from './load-metadata.ts'
import { whileLoading } from './recursion-guard.ts'
import { storeValue } from './store-value.ts'
import { loaderTimeout } from './timeout-errors.ts'
import type { Waiters } from './waiters.ts'

export interface Revalidation<V> {
  readonly key: Uint8Array
  readonly access: KeyHandle<V>
  /** The handle for the key that stores the lease. */
  readonly lease: KeyHandle
  readonly codec: Codec
  readonly loader: Loader<V, LoadContext>
  readonly tags: FillTags
  readonly times: FillTimes
}

/** The background loads of one client: at most one for each key, however many reads find its value stale. */
export class Revalidations {
  readonly #scopes: DeadlineScopes
  readonly #events: Events
  readonly #waiters: Waiters
  readonly #keys = new KeySet<string>()

  constructor(scopes: DeadlineScopes, events: Events, waiters: Waiters) {
    this.#scopes = scopes
    this.#events = events
    this.#waiters = waiters
  }

  /** Starts a background reload, unless one is already running for the key. */
  start<V>(seen: KeyState<V>, revalidation: Revalidation<V>): void {
    const name = keyName(revalidation.key)
    if (this.#keys.has(name)) return
    this.#keys.add(name)
    const timeoutMs = maxLoadMs(revalidation.times)
    void this.#scopes
      .run({ timeoutMs, signal: undefined, isBackground: true }, async (scope) => {
        const isDone = await this.#waiters.held(this.#attempt(seen, revalidation, scope))
        // Another client is loading, or the load failed. Pause, because otherwise every read would retry immediately.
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
    const { access, times } = revalidation
    const deps = { ...revalidation, events: this.#events, waiters: this.#waiters }
    let lease: FillLease | null = null
    const heldAt = scope.now
    try {
      const { timeout } = scope.callOptions(times.timeoutMs)
      lease = await acquireLease(
        revalidation.lease,
        { version: 0, t: seen.t },
        { times, timeout },
        this.#waiters.runtime,
      )
      if (lease === null) return false
      // Read again, because another client may have reloaded the value before this client acquired the lease.
      const now = await access.read(scope.callOptions(times.timeoutMs))
      if (now.version !== seen.version) return true
      // Give up if the lease expired during these requests, because another client may hold it now.
      if (scope.now - heldAt >= times.leaseMs) return false
      const metadata = new LoadMetadata(deps)
      await metadata.takeMoment(seen)
      const value = await loadWithin(scope, revalidation, metadata)
      // Both writes are conditional on the version that was read, so a concurrent deletion or write wins.
      if (value === undefined) await access.remove(seen.version)
      else
        await storeValue(deps, { fence: new ExistingEntry(access, seen), metadata, value }, times.timeoutMs)
      return true
    } catch (error) {
      // Closing the client is not a failure, so emit no event for it.
      if (!(error instanceof QuorateError && error.code === 'CLOSED')) this.#events.emit('error', { error })
      return false
    } finally {
      if (lease !== null) void this.#waiters.held(lease.release())
    }
  }
}

/**
 * Runs the loader, and aborts it when the scope ends. No caller waits for a background load, so only the scope's deadline can stop a hung
 * loader.
 */
async function loadWithin<V>(
  scope: DeadlineScope,
  { key, loader, times }: Revalidation<V>,
  metadata: LoadMetadata,
): Promise<V> {
  scope.check()
  const controller = new AbortController()
  try {
    // The load is its own owner, because it holds no lease at the key, and so may request that key without a deadlock.
    const loading = whileLoading(controller, key, () =>
      callLoader(loader, metadata.startLoader(controller.signal)),
    )
    return await scope.race(loading, () => loaderTimeout(maxLoadMs(times)))
  } catch (error) {
    controller.abort(error)
    throw error
  }
}

const maxLoadMs = ({ timeoutMs, keepMs }: FillTimes): number => Math.max(timeoutMs, keepMs)
