// A `getOrSet` whose read found no value to return. It acquires the key's fill lease and loads, or waits for the holder of that lease, so
// that one loader runs per key in the whole cluster (decision 20). If neither leads to a value in time, it loads without a lease.
//
// A caller gets its value from a linearizable read of its own, or from a load that started after its call. A call that starts after a
// deletion therefore never gets a value loaded before that deletion. Deleting or writing the key replaces the lease, so a load that is
// already running does not store its value (the leases of Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, 3.2.1).
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState } from '../compound/key-handle.ts'
import type { Prefetched } from '../tags/tag-scope.ts'
import { Budget } from './budget.ts'
import { type Fill, type FillResult, isServable, serve } from './fill.ts'
import { isMarkedUncacheable, leaseUntilOf, loadIdOf } from './lease.ts'
import { Load, type Observation } from './load.ts'
import { loaderTimeout, waiterTimeout } from './timeout-errors.ts'
import { WaitPolicy } from './wait-policy.ts'
import type { Accepted, Waiter } from './waiter.ts'

export class Miss<V> {
  readonly #fill: Fill<V>
  readonly #scope: DeadlineScope
  readonly #waiter: Waiter
  readonly #budget: Budget
  readonly #policy: WaitPolicy
  /** Undefined once the call has waited, because the tags may have been invalidated meanwhile. */
  #prefetched: Prefetched | undefined
  /** Invariant: a call runs its loader at most once. */
  #ownLoad: Promise<FillResult<V>> | null = null
  #ownResult: FillResult<V> | null = null

  /** `knownLoads` is the client's number of loads at the start of the call. */
  constructor(fill: Fill<V>, scope: DeadlineScope, knownLoads: number) {
    const { key, waiters, times, prefetched } = fill
    this.#fill = fill
    this.#scope = scope
    this.#waiter = waiters.join(key, times.timeoutMs, knownLoads)
    this.#budget = new Budget(scope, times, waiters.runtime.timers)
    this.#policy = new WaitPolicy(times)
    this.#prefetched = prefetched
  }

  /** `entry` is the result of the first read, which began at `readAt`; null if the cluster is away. */
  async run(entry: KeyState<V> | null, readAt: number): Promise<FillResult<V>> {
    let failure: unknown
    try {
      const seen = entry && this.#observationOf(entry, null, readAt)
      const isGuessWrong = seen !== null && seen.lease !== entry && this.#waiter.seesLease
      const result = await this.#resolve(isGuessWrong ? await this.#read(seen) : seen)
      if (result.outcome === 'failed') failure = result.error
      return result
    } catch (error) {
      // If a load has ended, and only its write or a read is taking too long, return its result anyway.
      const result = this.#scope.isAborted ? null : this.#loadResult('writing')
      if (result !== null) return result
      failure = error
      throw error
    } finally {
      this.#waiter.leave(failure)
    }
  }

  /** `seen` is null once the cluster is away. The call then asks it nothing more. */
  async #resolve(seen: Observation<V> | null): Promise<FillResult<V>> {
    for (;;) {
      if (seen !== null && isServable(seen.entry, this.#fill.times)) {
        this.#waiter.sawLease(null)
        return serve(this.#fill, seen.entry, 'waited')
      }
      const early = this.#loadResult(seen === null ? 'writing' : 'stored')
      if (early !== null) return early
      const leaseAgeMs = seen && this.#observe(seen)
      const step = this.#stepAfter(seen, leaseAgeMs !== null)
      if (seen !== null && step === 'acquire') {
        const end = await this.#loadWithLease(seen)
        if (end === 'away') return this.#resolve(null)
        if (end !== 'lost') return end
        this.#policy.lostRace()
      }
      const turnMs = step === 'load' ? this.#startLoadInTurn(seen) : Infinity
      // The holder of a lease may still be quicker than the call's own loader, so the call keeps reading while there is one.
      if (this.#ownLoad !== null && leaseAgeMs === null) return this.#wait(this.#ownLoad)
      // Only the wait for a lease is free. Any other pause between two reads ends with the budget.
      const maxMs = seen !== null && leaseAgeMs === null ? Math.min(turnMs, this.#budget.remainingMs) : turnMs
      await this.#wait(this.#waiter.nextWake(seen && (leaseAgeMs ?? this.#budget.usedMs), maxMs))
      const late = this.#loadResult(seen === null ? 'writing' : 'unstored')
      if (late !== null) return late
      if (leaseAgeMs !== null) this.#budget.restart()
      seen &&= await this.#read(seen)
    }
  }

  /** Takes note of the lease. Returns for how long the client has seen its load run, in ms; null if the lease is free. */
  #observe({ lease }: Observation<V>): number | null {
    const until = leaseUntilOf(lease)
    // Both times are on the log clock, so lease expiry never depends on a client's clock.
    const ageMs = this.#waiter.sawLease(until > lease.t ? loadIdOf(until) : null)
    this.#policy.observe(ageMs === null ? null : { until, ageMs }, lease.t)
    return ageMs
  }

  /** Decides whether the call acquires the lease, loads without it, or only reads again. */
  #stepAfter(seen: Observation<V> | null, isLeased: boolean): 'acquire' | 'load' | 'wait' {
    const policy = this.#policy
    if (seen === null) return 'load'
    if (isLeased) return policy.waits ? 'wait' : 'load'
    // A call that has waited in vain has no time to spare for the lease, unless its wait was short.
    if (!policy.waits) this.#budget.undoRestarts()
    // Take no lease for an uncacheable value. Other clients would wait for this load, and then have to load the value themselves anyway.
    if (isMarkedUncacheable(seen.entry) || !policy.acquires || this.#budget.remainingMs === 0) return 'load'
    const mayOverlap = this.#fill.times.loadsIfUnavailable
    return this.#ownLoad === null && this.#waiter.mayAcquire(seen.readAt, mayOverlap) ? 'acquire' : 'wait'
  }

  async #loadWithLease(seen: Observation<V>): Promise<FillResult<V> | 'lost' | 'away'> {
    const { times } = this.#fill
    // The read may have ended after the deadline, for example in a paused process. This then throws TIMEOUT.
    const { timeout } = this.#scope.callOptions(times.requestTimeoutMs)
    const loading = this.#keep(this.#newLoad().withLease(seen, timeout))
    return this.#scope.race(loading, () => loaderTimeout(times.timeoutMs))
  }

  /** Starts the call's load without a lease, unless it has to wait for other such loads. Returns for how long, in ms. */
  #startLoadInTurn(seen: Observation<V> | null): number {
    if (this.#ownLoad !== null) return Infinity
    const turnMs = this.#waiter.turnMs(this.#fill.times) - this.#budget.elapsedMs
    if (turnMs > 0) return turnMs
    this.#scope.check()
    const marker = seen !== null && isMarkedUncacheable(seen.entry) ? seen.entry : null
    this.#ownLoad = this.#keep(this.#newLoad().withoutLease(marker)).then((result) => {
      this.#ownResult = result
      this.#waiter.resume()
      return result
    })
    return Infinity
  }

  #newLoad(): Load<V> {
    const isAborted = (): boolean => this.#scope.isAborted
    return new Load({
      ...this.#fill,
      prefetched: this.#prefetched,
      waiter: this.#waiter,
      budget: this.#budget,
      isAborted,
    })
  }

  /** With `keepLoading`, waits for the load as one more caller, so that it is not aborted when the real callers give up. */
  #keep<T>(loading: Promise<T>): Promise<T> {
    const { key, waiters, scopes, times } = this.#fill
    if (times.keepMs === 0) return loading
    const keeper = waiters.join(key, times.keepMs, this.#waiter.knownLoads)
    scopes
      .run({ timeoutMs: times.keepMs, signal: undefined, isBackground: true }, (scope) => {
        scope.check()
        return scope.race(loading, () => loaderTimeout(times.keepMs))
      })
      .then(
        () => keeper.leave(undefined),
        (error: unknown) => keeper.leave(error),
      )
    return loading
  }

  /** Returns the result of the call's own load, or else of one that it may share; null if there is none yet. */
  #loadResult(accepted: Accepted): FillResult<V> | null {
    if (this.#ownResult !== null) return this.#ownResult
    // The caller gets the value itself from its own load, and not a copy, so it waits for that load as long as it can.
    if (this.#ownLoad !== null && accepted !== 'writing') return null
    const shared = this.#waiter.sharedResult(accepted)
    if (shared === null) return null
    try {
      return {
        outcome: shared.owner === this.#waiter ? 'not-stored' : 'waited',
        value: shared.replay(this.#fill.codec) as V,
      }
    } catch (error) {
      return { outcome: 'failed', error }
    }
  }

  #wait<T>(promise: Promise<T>): Promise<T> {
    const { timeoutMs } = this.#fill.times
    this.#prefetched = undefined
    return this.#scope.race(promise, () =>
      (this.#ownLoad === null ? waiterTimeout : loaderTimeout)(timeoutMs),
    )
  }

  /** Reads the key again. Resolves with null if the cluster is away. */
  async #read({ leaseAccess }: Observation<V>): Promise<Observation<V> | null> {
    const { access } = this.#fill
    const readAt = this.#scope.now
    // A holder writes the value before it releases a lease under another key. In the opposite order, the reads could miss both.
    const lease = leaseAccess === access ? undefined : await this.#budget.read(leaseAccess)
    const entry = lease === null ? null : await this.#budget.read(access)
    return entry && this.#observationOf(entry, lease ?? null, readAt)
  }

  /** `lease` is the entry under the lease key, if that was read. If not, it is guessed to be absent, which saves a round trip. */
  #observationOf(entry: KeyState<V>, lease: KeyState | null, readAt: number): Observation<V> {
    const { access, leaseAccess } = this.#fill
    if (entry.value === undefined || leaseAccess === null)
      return { entry, lease: entry, leaseAccess: access, readAt }
    const absent = { version: 0, value: undefined, stored: null, expiresAt: 0, t: entry.t }
    return { entry, lease: lease ?? absent, leaseAccess: leaseAccess(), readAt }
  }
}
