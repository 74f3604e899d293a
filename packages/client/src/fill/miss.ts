// A `getOrSet` whose read found no value to return. It acquires the key's fill lease and loads, or waits for the holder of that lease, so
// that one loader runs per key in the whole cluster (decision 20). If neither leads to a value in time, it loads without a lease.
//
// A caller gets its value from a linearizable read of its own, or from a load that started after its call. A call that starts after a
// deletion therefore never gets a value loaded before that deletion. Deleting or writing the key replaces the lease, so a load that is
// already running does not store its value (the leases of Nishtala et al., Scaling Memcache at Facebook, NSDI 2013, 3.2.1).
import assert from 'node:assert/strict'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState } from '../compound/key-handle.ts'
import type { Prefetched } from '../tags/tag-scope.ts'
import { Budget } from './budget.ts'
import { type Fill, type FillResult, isServable, type Observation, observationOf } from './fill.ts'
import { isMarkedUncacheable, leaseUntilOf } from './lease.ts'
import { Load, type NoLease } from './load.ts'
import { afterRead, nextStep, NO_LEASES, type SeenLeases, type Situation } from './next-step.ts'
import { outerBudget } from './recursion-guard.ts'
import { serveAndRevalidate } from './revalidate.ts'
import { loaderTimeout, waiterTimeout } from './timeout-errors.ts'
import { redated, waitForPlace } from './wait-for-place.ts'
import type { Waiter } from './waiter.ts'

export class Miss<V> {
  readonly #fill: Fill<V>
  readonly #scope: DeadlineScope
  readonly #waiter: Waiter
  readonly #budget: Budget
  #leases: SeenLeases = NO_LEASES
  /** Undefined once the call has waited, because the tags may have been invalidated meanwhile. */
  #prefetched: Prefetched | undefined

  /** `knownLoads` is the client's number of loads at the start of the call. */
  constructor(fill: Fill<V>, scope: DeadlineScope, knownLoads: number) {
    const { key, waiters, times, prefetched } = fill
    this.#fill = fill
    this.#scope = scope
    this.#waiter = waiters.join(key, times.timeoutMs, knownLoads)
    this.#budget = new Budget(scope, times, waiters.runtime.timers, outerBudget())
    this.#prefetched = prefetched
  }

  /** `entry` is the result of the first read, which began at `readAt`; null if the cluster is away. */
  async run(entry: KeyState<V> | null, readAt: number): Promise<FillResult<V>> {
    let failure: unknown
    try {
      const seen = entry && observationOf(this.#fill, entry, null, readAt)
      const isGuessWrong = seen !== null && seen.lease !== entry && this.#waiter.seesLease
      const result = await this.#resolve(isGuessWrong ? await this.#read(seen) : seen && this.#note(seen))
      if (result.outcome === 'failed') failure = result.error
      return result
    } catch (error) {
      // If a loader has ended, and only its write or a read is taking too long, return its result anyway.
      const result = this.#scope.isAborted ? null : this.#sharedResult(true)
      if (result !== null) return result
      failure = error
      throw error
    } finally {
      this.#passOn(this.#waiter)
      this.#waiter.leave(failure)
    }
  }

  /** Lets the enclosing loader inherit the tags of a load. An error counts too, because that loader may build its value from it. */
  #passOn({ dependencies }: Waiter): void {
    const { dependent, tags } = this.#fill
    if (dependencies !== null) dependent?.addLoad(dependencies, tags.scope, tags.known)
  }

  /** Carries out the steps that `nextStep` decides. `seen` is null once the call does without the cluster. */
  async #resolve(seen: Observation<V> | null): Promise<FillResult<V>> {
    for (;;) {
      const step = nextStep(this.#situation(seen))
      switch (step.name) {
        case 'serve':
          return serveAndRevalidate(this.#fill, required(seen).entry, 'waited')
        case 'share':
          return this.#sharedResult(false) ?? required(this.#sharedResult(true))
        case 'load-without-lease':
          return this.#run(this.#newLoad().withoutLease(seen?.entry ?? null))
        case 'load-beside-lease':
          return this.#loadBesideLease(required(seen))
        case 'acquire': {
          const end = await this.#acquire(required(seen))
          if (typeof end !== 'string') return end
          if (end !== 'reconsider') seen = end === 'away' ? null : await this.#pause(required(seen))
          break
        }
        case 'wait-for-lease':
          await this.#waitForLease(this.#leases.ageMs)
          seen = await this.#readUnlessShared(required(seen))
          break
        case 'pause':
          seen = await this.#pause(required(seen))
          break
        case 'wait-for-turn':
          await this.#waitForTurn(step.ms)
          break
        case 'give-up':
          seen = null
      }
    }
  }

  #situation(seen: Observation<V> | null): Situation {
    return {
      times: this.#fill.times,
      found: this.#found(seen),
      readAt: seen?.readAt ?? 0,
      leases: this.#leases,
      local: this.#waiter.localLoads,
      elapsedMs: this.#budget.elapsedMs,
      isOuterSpent: this.#budget.isOuterSpent,
      budgetMs: this.#budget.remainingMs,
    }
  }

  #found(seen: Observation<V> | null): Situation['found'] {
    if (seen === null) return 'away'
    if (isServable(seen.entry, this.#fill.times)) return 'value'
    // Both times are on the log clock, so lease expiry never depends on a client's clock.
    if (leaseUntilOf(seen.lease) > seen.lease.t) return 'lease'
    return isMarkedUncacheable(seen.entry) ? 'marker' : 'nothing'
  }

  /** Loads with a lease, once the call has a place in the lease queue. Another caller of the key may have made that needless meanwhile. */
  async #acquire(seen: Observation<V>): Promise<FillResult<V> | NoLease | 'reconsider'> {
    const place = this.#fill.waiters.leaseQueue.enter(this.#budget.isNested)
    try {
      if (place.granted !== null) {
        this.#prefetched = undefined
        if (!(await waitForPlace(this.#fill, place.granted, this.#scope, this.#budget))) return 'away'
        if (nextStep(this.#situation(seen)).name !== 'acquire') return 'reconsider'
        seen = redated(seen, this.#scope.now)
      }
      const { timeout } = this.#scope.callOptions(this.#fill.times.requestTimeoutMs)
      const end = await this.#run(this.#newLoad().withLease(seen, timeout, place))
      // After a wait in the queue, the entry of the read may simply have expired, which is no race.
      if (typeof end === 'string' && place.granted === null)
        this.#leases = { ...this.#leases, lostRaces: this.#leases.lostRaces + 1 }
      return end
    } finally {
      place.leave()
    }
  }

  /** Only this wait does not count against the budget. */
  async #waitForLease(ageMs: number): Promise<void> {
    await this.#wait(this.#waiter.nextPoll(ageMs, Infinity))
    this.#budget.restart()
  }

  /** Waits within the budget, and reads again. */
  async #pause(seen: Observation<V>): Promise<Observation<V> | null> {
    const pause = this.#waiter.nextPoll(this.#budget.usedMs, this.#budget.remainingMs)
    // At a marker, the call waits for a loader and not for the cluster.
    await (isMarkedUncacheable(seen.entry) ? this.#wait(pause) : this.#waitWithinOuter(pause))
    return this.#readUnlessShared(seen)
  }

  /** An enclosing loader can shorten the wait, unless a load has to end first. */
  #waitForTurn(ms: number): Promise<void> {
    const turn = this.#waiter.nextEnd(ms)
    return ms === Infinity ? this.#wait(turn) : this.#waitWithinOuter(turn)
  }

  async #waitWithinOuter(woken: Promise<void>): Promise<void> {
    const end = await this.#budget.withinOuter(this.#wait(woken), 'spent')
    // The abandoned wait would otherwise keep its timer until the deadline.
    if (end === 'spent') this.#waiter.wakeAll()
  }

  /** The holder of the lease may still be quicker than the call's own loader, so the call keeps reading while there is a holder. */
  async #loadBesideLease(first: Observation<V>): Promise<FillResult<V>> {
    const readUntilValue = async (): Promise<FillResult<V> | null> => {
      let seen: Observation<V> | null = first
      while (seen !== null && this.#found(seen) === 'lease') {
        await this.#waitForLease(Infinity)
        seen = await this.#read(seen)
        // The own loader may have ended the call during the read. Another pause would then last until the deadline, even after `close`.
        this.#scope.check()
      }
      return this.#found(seen) === 'value' ? this.#resolve(seen) : null
    }
    const loading = this.#resolve(null)
    try {
      return (await Promise.race([loading, readUntilValue().catch(() => null)])) ?? (await loading)
    } finally {
      // The other of the two must not go on to read, or to start a loader.
      this.#scope.end('ABORTED', 'the call has its result')
    }
  }

  /** Returns the result of a load that began after the call, or null. */
  #sharedResult(isLastResort: boolean): FillResult<V> | null {
    const shared = this.#waiter.sharedResult(isLastResort)
    if (shared === null) return null
    this.#passOn(shared.owner)
    try {
      const value = shared.replay(this.#fill.codec) as V
      return { outcome: shared.owner === this.#waiter ? 'not-stored' : 'waited', value }
    } catch (error) {
      return { outcome: 'failed', error }
    }
  }

  /** Records the lease that a read found, and returns the read. */
  #note(seen: Observation<V>): Observation<V> {
    const found = this.#found(seen)
    // A late renewal can revive an expired lease, so its load keeps its age for as long as the placeholder exists.
    const storedUntil = found === 'value' ? 0 : leaseUntilOf(seen.lease)
    const until = found === 'lease' ? storedUntil : 0
    // The lease may belong to a load of this client that has ended during the read, and must not be remembered as running.
    if (storedUntil > 0 && this.#waiter.sharedResult(false) !== null) return seen
    const loadMs = this.#waiter.sawLease(storedUntil > 0 ? storedUntil : null) ?? 0
    const ageMs = until > 0 ? loadMs : 0
    this.#leases = afterRead(this.#leases, { until, ageMs, t: seen.lease.t }, this.#fill.times)
    // A call that has waited in vain has no time to spare for the lease, unless its wait was short.
    if (this.#leases.hasWaitedInVain) this.#budget.undoRestarts()
    return seen
  }

  #newLoad(): Load<V> {
    // The last read may have ended after the deadline, for example in a paused process. This then throws TIMEOUT.
    this.#scope.check()
    return new Load({
      ...this.#fill,
      prefetched: this.#prefetched,
      waiter: this.#waiter,
      budget: this.#budget,
      scope: this.#scope,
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
    const { key, waiters, scopes, times, cause } = this.#fill
    const keeper = waiters.join(key, times.keepMs, this.#waiter.knownLoads)
    scopes
      .run({ timeoutMs: times.keepMs, signal: undefined, cause }, (scope) => {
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

  /** Resolves with null if a shared result makes the read unnecessary. */
  #readUnlessShared(seen: Observation<V>): Promise<Observation<V> | null> {
    return this.#waiter.sharedResult(false) === null ? this.#read(seen) : Promise.resolve(null)
  }

  /** Reads the key again. Resolves with null if the cluster is away. */
  async #read({ leaseAccess }: Observation<V>): Promise<Observation<V> | null> {
    const { access } = this.#fill
    const readAt = this.#scope.now
    // A holder writes the value before it releases a lease under another key. In the opposite order, the reads could miss both.
    const lease = leaseAccess === access ? undefined : await this.#budget.poll(leaseAccess)
    const entry = lease === null ? null : await this.#budget.poll(access)
    return entry && this.#note(observationOf(this.#fill, entry, lease ?? null, readAt))
  }
}

function required<T>(value: T | null): T {
  assert(value !== null, 'a step lacks the read or the result from which it was decided')
  return value
}
