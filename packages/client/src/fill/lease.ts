// A fill lease that this client holds (decision 20).
//
// The lease ends at a log time, so no client clock matters. It lasts two fifths of the timeout, at most 2 s, and the client renews it
// unless the caller set `lease`. While a stale value is served, the lease lies under `\0fill:` plus the key, and the write depends on the
// value's version. A placeholder would hide that value or change its version, which may serve as an ETag.
//
// A value that cannot be stored leaves a special placeholder for 10 s. It tells all clients to load at once, instead of queueing for a
// value that nobody can share. Older clients see an expired lease. If a placeholder is evicted, a second loader runs and the first result
// is discarded. It is not pinned, because a shard full of pinned entries could then load nothing.
import type { Timer } from '@quorate/runtime'
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_RENEWALS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { leaseUntilIn, UNCACHEABLE } from '../values/placeholder.ts'

/**
 * The temporary entry that occupies a key until its loaded value is written. If the entry still exists, the key has not been deleted or
 * overwritten during the load.
 */
export interface Fence {
  /** Stops any renewals, and resolves with the entry's final version. */
  end(): Promise<Pick<KeyState, 'version'>>
  /** Stops any renewals, and keeps the entry for at least `ms` if it still exists. Never rejects. */
  prolong(ms: number): Promise<void>
  /** Deletes the entry. Never rejects. */
  release(): Promise<void>
  /** Deletes the entry if its version changed only because of a `touch` or `persist`. Never rejects. */
  releaseTouched(): Promise<void>
}

/**
 * A marker entry which records that the last loaded value could not be stored. Unlike a lease it has no owner, so several clients may load
 * concurrently.
 */
export class UncacheableMarker implements Fence {
  readonly #access: KeyHandle
  readonly #version: number

  constructor(access: KeyHandle, version: number) {
    this.#access = access
    this.#version = version
  }

  async end(): Promise<Pick<KeyState, 'version'>> {
    return { version: this.#version }
  }

  async prolong(): Promise<void> {
    // Nothing to do. If the marker expires during the write, the next load has a lease.
  }

  async release(): Promise<void> {
    await this.#access.remove(this.#version).catch(() => undefined)
  }

  async releaseTouched(): Promise<void> {
    // Nothing to do, because a marker does not block other callers.
  }
}

export class FillLease implements Fence {
  readonly #access: KeyHandle
  readonly #times: FillTimes
  readonly #timers: ClientRuntime['timers']
  /** The version of the lease's entry. Writes under this lease may replace only this version. */
  #version: number
  /**
   * The expiry time stored in the lease's entry, in ms on the log clock. Holds two candidates while the outcome of the last renewal is
   * unknown.
   */
  #expiryTimes: readonly number[]
  #timer: Timer | null = null
  /** The renewal in flight, or null. */
  #renewal: Promise<void> | null = null
  #isOver = false

  constructor(
    access: KeyHandle,
    { version, leaseUntil }: { readonly version: number; readonly leaseUntil: number },
    times: FillTimes,
    timers: ClientRuntime['timers'],
  ) {
    this.#access = access
    this.#version = version
    this.#expiryTimes = [leaseUntil]
    this.#times = times
    this.#timers = timers
    if (times.isRenewed) this.#scheduleRenewal()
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
      if (!removed.applied && removed.version > 0) await this.releaseTouched()
    } catch {
      // Ignore the error, because the lease expires anyway.
    }
  }

  async releaseTouched(): Promise<void> {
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
    this.#timer = this.#timers.after(this.#times.leaseMs / FILL_RENEWALS, () => {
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
      const seen = await this.#access.read({ timeout: leaseMs })
      // Stop renewing if the key was deleted or overwritten, or another client now holds the lease.
      if (!this.#isOwn(seen)) return
      const known = leaseUntilOf(seen)
      const leaseUntil = seen.t + leaseMs + (known % 1)
      this.#expiryTimes = [known, leaseUntil]
      const held = await this.#access.writeLease(seen, { leaseMs, leaseUntil }, { timeout: leaseMs })
      if (!held.applied) return
      this.#version = held.version
      this.#expiryTimes = [leaseUntil]
    } catch {
      // Ignore the error. The next renewal finds out whether this write was applied after all.
    }
    this.#scheduleRenewal()
  }

  #isOwn(seen: KeyState): boolean {
    return this.#expiryTimes.includes(leaseUntilOf(seen))
  }
}

/** Whether the key holds the marker for a loaded value that could not be stored. */
export const isMarkedUncacheable = (seen: KeyState): boolean => leaseUntilOf(seen) === UNCACHEABLE

/** Returns when the key's fill lease expires, in ms on the log clock; 0 if the key has no lease. */
export const leaseUntilOf = ({ stored }: KeyState): number =>
  (stored === null ? null : leaseUntilIn(stored)) ?? 0
