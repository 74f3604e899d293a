// A fill lease that this client holds (decision 20).
//
// The lease ends at a log time, so no client clock matters. It lasts two fifths of the timeout, at most 2 s, and the client renews it
// unless the caller set `lease`. While a stale value is served, the lease lies under `\0fill:` plus the key, and the write depends on the
// value's version. A placeholder would hide that value or change its version, which may serve as an ETag.
//
// A value that cannot be stored leaves a special placeholder for 10 s. It tells all clients to load at once, instead of queueing for a
// value that nobody can share. If a placeholder is evicted, a second loader runs and the first result is discarded. It is not pinned,
// because a shard full of pinned entries could then load nothing.
import { FILL_LEASE_PREFIX, limits } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { FillTimes } from '../api/get-or-set-options.ts'
import { unordered } from '../api/unordered.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_RENEWALS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { leaseUntilIn, UNCACHEABLE } from '../values/placeholder.ts'
import { renewedUntil } from './load-id.ts'

/**
 * The entry that occupies a key until its loaded value is written. If the entry still exists, the key has not been deleted or
 * overwritten during the load.
 */
export interface Fence {
  /** Whether the entry is a stale value, and not a placeholder. */
  readonly isValue: boolean
  /** Whether a lease that is gone may have expired. Otherwise a deletion or a write has removed it. */
  readonly mayHaveExpired: boolean
  /** Stops any renewals, and resolves with the entry's final version. */
  end(): Promise<Pick<KeyState, 'version'>>
  /** Stops any renewals, and keeps the entry for at least `ms` if it still exists. Never rejects. */
  prolong(ms: number): Promise<void>
  /** Deletes the entry after a failed load, unless it is a value. Never rejects. */
  release(): Promise<void>
  /** Deletes the entry, because the source has no value. Never rejects, but calls `onError` if an existing entry may remain. */
  clear(onError: (error: unknown) => void): Promise<void>
  /**
   * Releases a lease that the write has not replaced, and returns undefined if there is none. With `mayBeTouched`, the write found another
   * version of a placeholder, perhaps only because of a `touch` or `persist`. Never rejects.
   */
  afterWrite(mayBeTouched: boolean): Promise<void> | undefined
}

/**
 * An entry that the load does not own: a stale value, or the marker which records that the last loaded value could not be stored. The
 * reload of a stale value has a `lease` under another key, which is released last.
 */
export class ExistingEntry implements Fence {
  readonly isValue: boolean
  readonly mayHaveExpired = false
  readonly #access: KeyHandle
  readonly #version: number
  readonly #lease: FillLease | undefined

  constructor(access: KeyHandle, { version, value, hasWindow }: KeyState, lease?: FillLease) {
    this.isValue = value !== undefined || hasWindow === true
    this.#access = access
    this.#version = version
    this.#lease = lease
  }

  async end(): Promise<Pick<KeyState, 'version'>> {
    return { version: this.#version }
  }

  async prolong(): Promise<void> {
    // Nothing to do. If the entry expires during the write, the next load has a lease at the key.
  }

  async release(): Promise<void> {
    await (this.isValue ? this.#lease?.release() : this.clear(() => undefined))
  }

  async clear(onError: (error: unknown) => void): Promise<void> {
    await this.#access.remove(this.#version).catch(onError)
    await this.#lease?.release()
  }

  afterWrite(): Promise<void> | undefined {
    return this.#lease?.release()
  }
}

export class FillLease implements Fence {
  readonly isValue = false
  /** The expiry time with which the lease was acquired. It holds the load's id. */
  readonly firstUntil: number
  readonly #access: KeyHandle
  readonly #times: FillTimes
  readonly #runtime: Pick<ClientRuntime, 'clock' | 'timers'>
  /** The version of the lease's entry. Writes under this lease may replace only this version. */
  #version: number
  /**
   * The expiry time stored in the lease's entry, in ms on the log clock. Holds two candidates while the outcome of the last renewal is
   * unknown.
   */
  #expiryTimes: readonly number[]
  /** The entry does not expire before this time, in monotonic ms. Infinity once a renewal has found it removed before then. */
  #livesUntil: number
  #timer: Timer | null = null
  /** The renewal in flight, or null. */
  #renewal: Promise<void> | null = null
  #isOver = false

  constructor(
    access: KeyHandle,
    { version, leaseUntil, requestedAt }: Readonly<Record<'version' | 'leaseUntil' | 'requestedAt', number>>,
    times: FillTimes,
    runtime: Pick<ClientRuntime, 'clock' | 'timers'>,
  ) {
    this.#access = access
    this.firstUntil = leaseUntil
    this.#version = version
    this.#expiryTimes = [leaseUntil]
    this.#times = times
    this.#runtime = runtime
    this.#livesUntil = requestedAt + times.leaseMs
    if (times.isRenewed) this.#scheduleRenewal()
  }

  get mayHaveExpired(): boolean {
    return this.#runtime.clock.monotonicMs() >= this.#livesUntil
  }

  /** Stops renewing the lease. Resolves with the version of its entry after any renewal in flight has finished. */
  async end(): Promise<Pick<KeyState, 'version'>> {
    this.#isOver = true
    this.#timer?.cancel()
    await this.#renewal
    return { version: this.#version }
  }

  async prolong(ms: number): Promise<void> {
    await this.end()
    await this.#renew(Math.ceil(Math.max(ms, this.#times.leaseMs)))
  }

  /** Releases the lease. Never rejects, because a lease that cannot be released expires anyway. */
  async release(): Promise<void> {
    const { version } = await this.end()
    try {
      const removed = await this.#access.remove(version)
      if (!removed.applied && removed.version > 0) await this.#releaseTouched()
    } catch {
      // Ignore the error, because the lease expires anyway.
    }
  }

  clear(): Promise<void> {
    return this.release()
  }

  afterWrite(mayBeTouched: boolean): Promise<void> | undefined {
    return mayBeTouched ? this.#releaseTouched() : undefined
  }

  async #releaseTouched(): Promise<void> {
    try {
      const seen = await this.#access.read({})
      if (this.#isOwn(seen)) await this.#access.remove(seen.version)
    } catch {
      // Ignore the error, because the lease expires anyway. Even if `persist` removed its ttl, the next caller sees that the stored expiry
      // time has passed.
    }
  }

  #scheduleRenewal(): void {
    if (this.#isOver) return
    this.#timer = this.#runtime.timers.after(this.#times.leaseMs / FILL_RENEWALS, () => {
      this.#renewal = this.#renew(this.#times.leaseMs).finally(() => {
        this.#renewal = null
      })
    })
  }

  /**
   * Renews the lease. Reads the key first to get the current log time, because lease expiry is measured only on the log clock. Never
   * rejects.
   */
  async #renew(leaseMs: number): Promise<void> {
    try {
      // Time out after the lease duration, because a later answer would be useless.
      const seen = await this.#access.read({ ...unordered, timeout: leaseMs })
      // Stop renewing if the key was deleted or overwritten, or another client now holds the lease.
      if (!this.#isOwn(seen)) return this.#noteLoss()
      const known = leaseUntilOf(seen)
      const leaseUntil = renewedUntil(known, seen.t, leaseMs)
      this.#expiryTimes = [known, leaseUntil]
      const requestedAt = this.#runtime.clock.monotonicMs()
      const held = await this.#access.writeLease(seen, { leaseMs, leaseUntil }, { timeout: leaseMs })
      if (!held.applied) return this.#noteLoss()
      this.#livesUntil = requestedAt + leaseMs
      this.#version = held.version
      this.#expiryTimes = [leaseUntil]
    } catch {
      // Ignore the error. The next renewal finds out whether this write was applied after all.
    }
    this.#scheduleRenewal()
  }

  #noteLoss(): void {
    if (!this.mayHaveExpired) this.#livesUntil = Infinity
  }

  #isOwn(seen: KeyState): boolean {
    return this.#expiryTimes.includes(leaseUntilOf(seen))
  }
}

/**
 * Writes a lease over `seen`. Resolves with null if the entry has changed. The write does not get the
 * caller's signal, because an aborted write could still acquire the lease, and that orphaned lease would block all other callers.
 */
export async function acquireLease(
  access: KeyHandle,
  seen: Pick<KeyState, 'version' | 't'>,
  { times, timeout }: { readonly times: FillTimes; readonly timeout: number },
  runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>,
): Promise<FillLease | null> {
  const { leaseMs } = times
  const leaseUntil = seen.t + leaseMs + runtime.random.next()
  const requestedAt = runtime.clock.monotonicMs()
  const held = await access.writeLease(seen, { leaseMs, leaseUntil }, { timeout })
  return held.applied
    ? new FillLease(access, { version: held.version, leaseUntil, requestedAt }, times, runtime)
    : null
}

/**
 * Returns the key under which the lease for the reload of a stale value is stored, or null if that key would be too long. Such a value is
 * not reloaded in the background, and a caller that must reload it replaces it with a lease.
 */
export function leaseKeyOf(key: Uint8Array): Uint8Array | null {
  if (FILL_LEASE_PREFIX.byteLength + key.byteLength > limits.keyBytes) return null
  const leaseKey = new Uint8Array(FILL_LEASE_PREFIX.byteLength + key.byteLength)
  leaseKey.set(FILL_LEASE_PREFIX)
  leaseKey.set(key, FILL_LEASE_PREFIX.byteLength)
  return leaseKey
}

/** Whether the key holds the marker for a loaded value that could not be stored. */
export const isMarkedUncacheable = (seen: KeyState): boolean => leaseUntilOf(seen) === UNCACHEABLE

/** Returns when the key's fill lease expires, in ms on the log clock; 0 if the key has no lease. */
export const leaseUntilOf = ({ stored }: KeyState): number =>
  (stored === null ? null : leaseUntilIn(stored)) ?? 0
