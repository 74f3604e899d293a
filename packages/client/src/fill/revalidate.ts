// Loads a value anew while the old one is still served. The fill lease is an entry beside the key, so that readers do not see it.
import { FILL_LEASE_PREFIX, limits, QuorateError } from '@quorate/protocol'
import type { FillTimes, Loader } from '../api/get-or-set-options.ts'
import { keyName } from '../api/key.ts'
import { isUnkeepable } from '../calls/failures.ts'
import type { Seen, SeenKey } from '../compound/seen.ts'
import type { Span, Spans } from '../compound/span.ts'
import { REVALIDATE_PAUSE_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import { callLoader } from './call-loader.ts'
import { Lease } from './lease.ts'
import { loadsTooLong } from './too-long.ts'
import { leaveNote, notKept } from './unkeepable.ts'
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
  readonly access: SeenKey<V>
  /** Access to the key of the lease. */
  readonly lease: SeenKey
  readonly loader: Loader<V>
  readonly times: FillTimes
}

/** The background loads of one client: at most one for each key, however many reads find its value stale. */
export class Revalidations {
  readonly #spans: Spans
  readonly #events: Events
  readonly #waiters: Waiters
  readonly #keys = new Set<string>()

  constructor(spans: Spans, events: Events, waiters: Waiters) {
    this.#spans = spans
    this.#events = events
    this.#waiters = waiters
  }

  /** Begins to load the value anew, unless that is already going on. */
  start<V>(seen: Seen<V>, revalidation: Revalidation<V>): void {
    const name = keyName(revalidation.key)
    if (this.#keys.has(name)) return
    this.#keys.add(name)
    const { timeoutMs } = revalidation.times
    void this.#spans
      .run({ timeoutMs, signal: undefined, isBehind: true }, async (span) => {
        const isDone = await this.#waiters.held(this.#attempt(seen, revalidation, span))
        // Another client loads, or the load failed: without a pause every read would try again at once.
        if (!isDone) await span.pause(REVALIDATE_PAUSE_MS, REVALIDATE_PAUSE_MS)
      })
      .catch(() => undefined)
      .finally(() => this.#keys.delete(name))
  }

  async #attempt<V>(seen: Seen<V>, revalidation: Revalidation<V>, span: Span): Promise<boolean> {
    const { access, loader, times } = revalidation
    const { leaseMs } = times
    const { timers, random } = this.#waiters.runtime
    let lease: Lease | null = null
    const heldAt = span.now
    try {
      const leaseUntil = seen.t + leaseMs + random.next()
      const taken = await revalidation.lease.hold({ version: 0 }, { leaseMs, leaseUntil }, span.callOptions())
      if (!taken.applied) return false
      lease = new Lease(revalidation.lease, { version: taken.version, leaseUntil }, times, timers)
      // Another client may have loaded the value between the read that found it stale and the lease.
      const now = await access.see(span.callOptions())
      if (now.version !== seen.version) return true
      // The answers took so long that the lease is over, and another client may have it.
      if (span.now - heldAt >= leaseMs) return false
      const value = await loadWithin(span, loader, times)
      // Written only if the entry still has the version that was read: a deletion or another write since then wins.
      if (value === undefined) await access.remove(seen.version)
      else await this.#replace(seen, value, revalidation, span)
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
  async #replace<V>(seen: Seen<V>, value: V, revalidation: Revalidation<V>, span: Span): Promise<void> {
    const { key, access, times } = revalidation
    try {
      await access.replace(seen, value, { ...span.callOptions(), ttl: times.ttl })
    } catch (error) {
      if (!isUnkeepable(error)) throw error
      this.#events.emit('error', { error: notKept(key, error) })
      await leaveNote(access, seen)
    }
  }
}

/** Loads until the span ends. Nobody waits for the value, so its deadline is the only end of a loader that hangs. */
async function loadWithin<V>(span: Span, loader: Loader<V>, { timeoutMs }: FillTimes): Promise<V> {
  span.check()
  const controller = new AbortController()
  try {
    return await span.race(callLoader(loader, controller.signal), () => loadsTooLong(timeoutMs))
  } catch (error) {
    controller.abort(error)
    throw error
  }
}
