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
import type { Waiter } from './waiter.ts'

export class Miss<V> {
  readonly #fill: Fill<V>
  readonly #scope: DeadlineScope
  readonly #waiter: Waiter
  readonly #budget: Budget
  readonly #policy: WaitPolicy
  /** Undefined once the call has waited, because the tags may have been invalidated meanwhile. */
  #prefetched: Prefetched | undefined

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
      // If a loader has ended, and only its write or a read is taking too long, return its result anyway.
      const result = this.#scope.isAborted ? null : this.#sharedResult(true)
      if (result !== null) return result
      failure = error
      throw error
    } finally {
      this.#waiter.leave(failure)
    }
  }

  /** Reads the key until it has a value, or until the call loads. `seen` is null once the cluster is away. */
  async #resolve(seen: Observation<V> | null): Promise<FillResult<V>> {
    const { times } = this.#fill
    const [waiter, policy, budget] = [this.#waiter, this.#policy, this.#budget]
    while (seen !== null) {
      const result = this.#cachedResult(seen) ?? this.#sharedResult(false)
      if (result !== null) return result
      const leaseAgeMs = this.#observe(seen)
      if (leaseAgeMs !== null) {
        if (!policy.waits) return this.#loadBesideLease(seen)
      } else if (isMarkedUncacheable(seen.entry)) {
        // Take no lease. Other clients would wait for this load, and then have to load the value themselves anyway.
        if (this.#untilTurnMs() <= 0) return this.#run(this.#newLoad().withoutLease(seen.entry))
      } else if (!policy.acquires || budget.remainingMs === 0) break
      else if (waiter.mayAcquire(seen.readAt, times.loadsIfUnavailable)) {
        const { timeout } = this.#scope.callOptions(times.requestTimeoutMs)
        const end = await this.#run(this.#newLoad().withLease(seen, timeout))
        if (end === 'away') break
        if (end !== 'lost') return end
        policy.lostRace()
      }
      // Only the wait for a lease is free. Any other pause counts against the budget, and ends with it.
      await this.#wait(
        waiter.nextPoll(leaseAgeMs ?? budget.usedMs, leaseAgeMs === null ? budget.remainingMs : Infinity),
      )
      if (leaseAgeMs !== null) budget.restart()
      if (waiter.sharedResult(false) === null) seen = await this.#read(seen)
    }
    return this.#loadAlone()
  }

  /** Shares a load of this client, or starts one when it is the call's turn. The cluster is asked nothing, and nothing is stored. */
  async #loadAlone(): Promise<FillResult<V>> {
    for (;;) {
      const result = this.#sharedResult(false)
      if (result !== null) return result
      const waitMs = this.#untilTurnMs()
      if (waitMs <= 0) return this.#run(this.#newLoad().withoutLease(null))
      await this.#wait(this.#waiter.nextEnd(waitMs))
    }
  }

  /** The holder of the lease may still be quicker than the call's own loader, so the call keeps reading while there is a holder. */
  async #loadBesideLease(first: Observation<V>): Promise<FillResult<V>> {
    const readUntilValue = async (): Promise<FillResult<V> | null> => {
      let seen: Observation<V> | null = first
      while (seen !== null && this.#observe(seen) !== null) {
        await this.#wait(this.#waiter.nextPoll(Infinity, Infinity))
        this.#budget.restart()
        seen = await this.#read(seen)
        // The own loader may have ended the call during the read. Another pause would then last until the deadline, even after `close`.
        this.#scope.check()
      }
      return seen && this.#cachedResult(seen)
    }
    const loading = this.#loadAlone()
    try {
      return (await Promise.race([loading, readUntilValue().catch(() => null)])) ?? (await loading)
    } finally {
      // The other of the two must not go on to read, or to start a loader.
      this.#scope.end('ABORTED', 'the call has its result')
    }
  }

  #cachedResult({ entry }: Observation<V>): FillResult<V> | null {
    if (!isServable(entry, this.#fill.times)) return null
    this.#waiter.sawLease(null)
    return serve(this.#fill, entry, 'waited')
  }

  /** Returns the result of a load that began after the call, or null. A value that is being written counts only with `acceptsUnwritten`. */
  #sharedResult(acceptsUnwritten: boolean): FillResult<V> | null {
    const shared = this.#waiter.sharedResult(acceptsUnwritten)
    if (shared === null) return null
    try {
      const value = shared.replay(this.#fill.codec) as V
      return { outcome: shared.owner === this.#waiter ? 'not-stored' : 'waited', value }
    } catch (error) {
      return { outcome: 'failed', error }
    }
  }

  /** Takes note of the lease. Returns for how long the client has seen its load run, in ms; null if the lease is free. */
  #observe({ lease }: Observation<V>): number | null {
    const until = leaseUntilOf(lease)
    // Both times are on the log clock, so lease expiry never depends on a client's clock.
    const ageMs = this.#waiter.sawLease(until > lease.t ? loadIdOf(until) : null)
    this.#policy.observe(ageMs === null ? null : { until, ageMs }, lease.t)
    // A call that has waited in vain has no time to spare for the lease, unless its wait was short.
    if (!this.#policy.waits) this.#budget.undoRestarts()
    return ageMs
  }

  /** Returns how long the call must still wait before it starts a load without a lease, in ms. */
  #untilTurnMs(): number {
    return this.#waiter.turnMs(this.#fill.times) - this.#budget.elapsedMs
  }

  #newLoad(): Load<V> {
    // The last read may have ended after the deadline, for example in a paused process. This then throws TIMEOUT.
    this.#scope.check()
    const isAborted = (): boolean => this.#scope.isAborted
    return new Load({
      ...this.#fill,
      prefetched: this.#prefetched,
      waiter: this.#waiter,
      budget: this.#budget,
      isAborted,
    })
  }

  /** Waits for the call's own load. */
  #run<T>(loading: Promise<T>): Promise<T> {
    const { times } = this.#fill
    if (times.keepMs > 0) this.#keep(loading)
    return this.#scope.race(loading, () => loaderTimeout(times.timeoutMs))
  }

  /** Waits for the load as one more caller, so that it is not aborted when the real callers give up. */
  #keep(loading: Promise<unknown>): void {
    const { key, waiters, scopes, times } = this.#fill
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
  }

  #wait(woken: Promise<void>): Promise<void> {
    this.#prefetched = undefined
    return this.#scope.race(woken, () => waiterTimeout(this.#fill.times.timeoutMs))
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
