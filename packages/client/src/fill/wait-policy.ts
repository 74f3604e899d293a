// Decides whether a call that may load without a lease still waits for the leases of other callers (decision 88).
import type { FillTimes } from '../api/get-or-set-options.ts'
import { FILL_LEASES_MAX } from '../limits.ts'
import { loadIdOf } from './lease.ts'

/** A fill lease that a read found. */
export interface SeenLease {
  /** When the lease expires, in ms on the log clock. */
  readonly until: number
  /** For how long this client has seen the lease's load run. */
  readonly ageMs: number
}

export class WaitPolicy {
  readonly #times: FillTimes
  /** The expiry time of the lease that the last read found, or 0. */
  #awaited = 0
  #expiredLeases = 0
  /** How often the call has failed to acquire the lease since it last saw one. */
  #lostRaces = 0
  #hasGivenUp = false

  constructor(times: FillTimes) {
    this.#times = times
  }

  /** Whether the call waits for a lease that it finds. Otherwise it also loads by itself. */
  get waits(): boolean {
    return !this.#hasGivenUp || !this.#times.loadsIfUnavailable
  }

  /** Whether the call tries to acquire a lease that is free. Loads without a value can be so quick that no read sees their leases. */
  get acquires(): boolean {
    return this.#lostRaces < FILL_LEASES_MAX || !this.#times.loadsIfUnavailable
  }

  lostRace(): void {
    this.#lostRaces += 1
  }

  /** Takes note of a read at the log time `t`, which found no value. */
  observe(lease: SeenLease | null, t: number): void {
    const { timeoutMs, isRenewed, keepMs } = this.#times
    const awaited = this.#awaited
    this.#awaited = lease?.until ?? 0
    if (lease !== null) this.#lostRaces = 0
    // With `lease` or `keepLoading`, the caller has said how long a load may take.
    if (lease !== null && lease.ageMs >= timeoutMs && isRenewed && keepMs === 0) this.#hasGivenUp = true
    if (awaited === 0 || (lease !== null && loadIdOf(lease.until) === loadIdOf(awaited))) return
    // A lease that is gone before its expiry has produced no value, and the next one is likely to end the same way. One that has expired
    // probably had a holder that died, so the next holder is worth waiting for.
    const isReleased = t < Math.floor(awaited)
    if (!isReleased) this.#expiredLeases += 1
    if (isReleased || this.#expiredLeases >= FILL_LEASES_MAX) this.#hasGivenUp = true
  }
}
