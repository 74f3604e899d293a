// A fill lease that this client holds (decision 20).
import type { Timer } from '@quorate/runtime'
import type { FillTimes } from '../api/get-or-set-options.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_RENEWALS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { leaseUntilIn, UNCACHEABLE } from '../values/placeholder.ts'

/** The entry that a load replaces by its value. While the entry is there nobody has deleted or written the key. */
export interface Fence {
  /** Resolves with the version of the entry. It does not change any more. */
  end(): Promise<Pick<KeyState, 'version'>>
  /** Deletes the entry. Never rejects. */
  release(): Promise<void>
  /** Deletes the entry if it has another version because somebody gave it another deadline, with `touch` or `persist`. Never rejects. */
  releaseTouched(): Promise<void>
}

/** The note that what was loaded last could not be kept. It belongs to nobody, and several clients may load behind it. */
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

  async release(): Promise<void> {
    await this.#access.remove(this.#version).catch(() => undefined)
  }

  async releaseTouched(): Promise<void> {
    // Nobody waits for a note to go.
  }
}

export class FillLease implements Fence {
  readonly #access: KeyHandle
  readonly #times: FillTimes
  readonly #timers: ClientRuntime['timers']
  /** Version of the lease's entry; nothing else may be replaced under this lease. */
  #version: number
  /** When the lease ends, as its entry says, log time, ms; two if nobody knows whether the last renewal was carried out. */
  #expiryTimes: readonly number[]
  #timer: Timer | null = null
  /** The renewal under way; null if there is none. */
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

  /** Renews the lease no more. Resolves with the version of its entry, once that is known. */
  async end(): Promise<Pick<KeyState, 'version'>> {
    this.#isOver = true
    this.#timer?.cancel()
    await this.#renewal
    return { version: this.#version }
  }

  /** Gives the lease back. Never rejects: a lease that cannot be released ends by itself. */
  async release(): Promise<void> {
    const { version } = await this.end()
    try {
      const removed = await this.#access.remove(version)
      if (!removed.applied && removed.version > 0) await this.releaseTouched()
    } catch {
      // The lease ends by itself.
    }
  }

  async releaseTouched(): Promise<void> {
    try {
      const seen = await this.#access.read({})
      if (this.#isOwn(seen)) await this.#access.remove(seen.version)
    } catch {
      // The lease ends by itself, unless it was made lasting: then the next caller finds that its time is over.
    }
  }

  #scheduleRenewal(): void {
    if (this.#isOver) return
    this.#timer = this.#timers.after(this.#times.leaseMs / FILL_RENEWALS, () => {
      this.#renewal = this.#renew().finally(() => {
        this.#renewal = null
      })
    })
  }

  /** Never rejects. Reads first: the time of the log clock is in the answer, and no other clock says until when a lease holds. */
  async #renew(): Promise<void> {
    const { leaseMs } = this.#times
    try {
      // An answer that takes longer than the lease comes too late.
      const seen = await this.#access.read({ timeout: leaseMs })
      // Somebody has deleted or written the key, or holds a lease of his own.
      if (!this.#isOwn(seen)) return
      const known = leaseUntilOf(seen)
      const leaseUntil = seen.t + leaseMs + (known % 1)
      this.#expiryTimes = [known, leaseUntil]
      const held = await this.#access.writeLease(seen, { leaseMs, leaseUntil }, { timeout: leaseMs })
      if (!held.applied) return
      this.#version = held.version
      this.#expiryTimes = [leaseUntil]
    } catch {
      // The next try finds out whether this one was carried out after all.
    }
    this.#scheduleRenewal()
  }

  #isOwn(seen: KeyState): boolean {
    return this.#expiryTimes.includes(leaseUntilOf(seen))
  }
}

/** Whether the key says that what was loaded last could not be kept. */
export const isMarkedUncacheable = (seen: KeyState): boolean => leaseUntilOf(seen) === UNCACHEABLE

/** Returns when the lease ends that was found at the key, log time, ms; 0 if there is none. */
export const leaseUntilOf = ({ stored }: KeyState): number =>
  (stored === null ? null : leaseUntilIn(stored)) ?? 0
