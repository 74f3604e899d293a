// One run of a loader, shared by all callers in this client that are waiting for the key. If the caller that supplied the loader gives up,
// the load continues for the others.
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/protocol'
import { isError, type Timer } from '@quorate/runtime'
import { isUnavailable } from '../api/unavailable.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState } from '../compound/key-handle.ts'
import { FILL_LOAD_MS } from '../limits.ts'
import type { Budget } from './budget.ts'
import { callLoader } from './call-loader.ts'
import type { Fill, FillResult, Observation } from './fill.ts'
import { acquireLease, ExistingEntry, type Fence, type FillLease } from './lease.ts'
import type { Place } from './lease-queue.ts'
import { LoadMetadata } from './load-metadata.ts'
import { type LoadState, NEXT_STATES } from './load-state.ts'
import { whileLoading } from './recursion-guard.ts'
import { type SharedResult, shareError, shareValue } from './shared-result.ts'
import { storeValue } from './store-value.ts'
import { loaderTimeout } from './timeout-errors.ts'
import type { RunningLoad, Waiter } from './waiter.ts'

export interface LoadDeps<V> extends Fill<V> {
  /** The waiter, the budget and the scope of the caller that supplied the loader. */
  readonly waiter: Waiter
  readonly budget: Budget
  readonly scope: DeadlineScope
}

/** Why a load ran no loader: it `lost` the lease to another client, the stale entry was `outdated`, or the cluster is `away`. */
export type NoLease = 'lost' | 'outdated' | 'away'

export class Load<V> implements RunningLoad {
  /** The write or deletion after the loader, which may outlast the load. Never rejects. */
  #writing: Promise<unknown> | undefined
  #writeFailure: { readonly error: unknown } | null = null
  /** Invariant: only `#become` changes the state. */
  #state: LoadState = { name: 'created' }
  readonly #deps: LoadDeps<V>
  readonly #metadata: LoadMetadata
  readonly #controller = new AbortController()
  /** The timeout timer for the loader, and then for the write of its value. */
  #limit: Timer | null = null
  /** The load's place in the lease queue. It is freed when the loader starts, so that loaders that wait run side by side. */
  #place: Place | null = null

  constructor(deps: LoadDeps<V>) {
    this.#deps = deps
    this.#metadata = new LoadMetadata(deps)
  }

  get state(): LoadState {
    return this.#state
  }

  abort(reason: unknown): void {
    this.#controller.abort(reason)
  }

  /** Waits for the write or deletion of a load that has ended. Resolves with its error, which fails no call, or with null. */
  async writeFailure(): Promise<{ readonly error: unknown } | null> {
    await this.#writing
    return this.#writeFailure
  }

  /** Acquires the lease that `seen` found free, and runs the loader. `timeoutMs` is that of each request for the lease. */
  withLease(seen: Observation<V>, timeoutMs: number, place: Place): Promise<FillResult<V> | NoLease> {
    this.#place = place
    this.#become({ name: 'acquiring' })
    return this.#track(this.#withLease(seen, timeoutMs))
  }

  /** Runs the loader. Its value is stored only in place of the `marker` of an uncacheable value. Never rejects. */
  withoutLease(marker: KeyState<V> | null): Promise<FillResult<V>> {
    const { waiters, access, prefetched } = this.#deps
    this.#become({ name: marker === null ? 'unstored' : 'marked', number: waiters.nextLoadNumber() })
    const fence = marker && new ExistingEntry(access, marker)
    return this.#track(this.#load(fence, marker && this.#metadata.takeMoment(marker, prefetched)))
  }

  #become(next: LoadState): void {
    const { name } = this.#state
    if (!NEXT_STATES[name].includes(next.name)) assert.fail(`a load cannot go from ${name} to ${next.name}`)
    this.#state = next
  }

  get #number(): number {
    assert('number' in this.#state, 'only a running load has a result to share')
    return this.#state.number
  }

  /** Registers the load until `work` settles, so that other callers wait for it, and abort it if none of them needs it any more. */
  #track<T>(work: Promise<T>): Promise<T> {
    const { waiters, waiter } = this.#deps
    const end = (): void => {
      waiter.loads.delete(this)
      // The end of a failed acquisition is no news. Callers would only hurry to lose the next race.
      if (this.#state.name !== 'acquiring') waiter.wakeAll()
      this.#become({ name: 'ended' })
    }
    waiter.loads.add(this)
    work.then(end, end)
    return waiters.held(work, this.#deps.cause)
  }

  async #withLease(seen: Observation<V>, timeoutMs: number): Promise<FillResult<V> | NoLease> {
    const { waiters, waiter, access, budget, prefetched } = this.#deps
    const acquiring = this.#acquire(seen, timeoutMs)
    const moment = this.#metadata.takeMoment(seen.entry, prefetched)
    moment.catch(ignore)
    const lease = await budget.within(acquiring)
    if (typeof lease === 'string') return lease
    if (lease === null || (await this.#missesMoment(moment))) {
      // Nobody should wait for a load that cannot store its value. A lease that arrives after the loader has started is no fence for it,
      // because a deletion may have come in between.
      this.#wakeAfter(
        acquiring.then((late) => (typeof late === 'string' ? undefined : late.release()), ignore),
      )
      return 'away'
    }
    this.#become({ name: 'leased', number: waiters.nextLoadNumber(), heldAt: this.#deps.scope.now })
    waiter.sawLease(lease.firstUntil)
    const fence = seen.leaseAccess === access ? lease : new ExistingEntry(access, seen.entry, lease)
    return this.#load(fence, moment).finally(() => waiter.leaseEnded(lease.firstUntil))
  }

  /** Waits for the moment of a call with tags. Resolves with true if their shard is away. `#load` reports any other error. */
  async #missesMoment(moment: Promise<void>): Promise<boolean> {
    const { tags, budget } = this.#deps
    if (tags.known.length === 0) return false
    return budget.within(moment).then(
      () => !this.#metadata.hasMoment,
      () => false,
    )
  }

  async #acquire(seen: Observation<V>, timeout: number): Promise<FillLease | NoLease> {
    const { waiters, access, times } = this.#deps
    const lease = await acquireLease(seen.leaseAccess, seen.lease, { times, timeout }, waiters.runtime)
    if (lease === null) return 'lost'
    let isCurrent = seen.leaseAccess === access
    try {
      // A lease under another key says nothing about the entry, which another client may have reloaded in the meantime.
      isCurrent ||= (await access.read({ timeout })).version === seen.entry.version
    } finally {
      if (!isCurrent) this.#wakeAfter(lease.release())
    }
    if (!isCurrent) return 'outdated'
    // If the lease has expired on its way, another client may already be loading.
    if (waiters.runtime.clock.monotonicMs() - seen.readAt < times.leaseMs) return lease
    // The next attempt overwrites a lease at the key, but a revalidation expects the lease key to be absent.
    if (seen.leaseAccess === access) await lease.end()
    else this.#wakeAfter(lease.release())
    return 'lost'
  }

  /**
   * Runs the loader and replaces the `fence` with the value, or deletes it if there is no value. If `fence` is null, nothing is written.
   * Never rejects.
   */
  async #load(fence: Fence | null, moment: Promise<void> | null): Promise<FillResult<V>> {
    const { waiter, budget, codec } = this.#deps
    try {
      if (moment !== null) await budget.within(moment)
      this.#place?.leave()
      const value = await this.#runLoader()
      if (value !== undefined && fence !== null) return await this.#store(fence, value)
      waiter.ended(this.#number, shareValue(value, codec))
      const clearing = fence?.clear((error) => void (this.#writeFailure = { error }))
      this.#writing = clearing
      this.#wakeAfter(clearing)
      return { outcome: 'not-stored', value }
    } catch (error) {
      if (this.#isShared(error)) waiter.ended(this.#number, shareError(error))
      this.#wakeAfter(fence?.release())
      return { outcome: 'failed', error }
    }
  }

  /**
   * Writes the value and returns it, or returns the key's newer value if another write came first. Never rejects, because the loaded value
   * is usable even if the write fails.
   */
  async #store(fence: Fence, value: V): Promise<FillResult<V>> {
    const { waiters, waiter, budget, times, codec } = this.#deps
    // Limit the wait, because a lease renewal may have to finish before the write. After the timeout the write continues in the background,
    // still guarded by its version condition.
    const writeTimeout = new Promise<'unfinished'>((resolve) => {
      const maxMs = Math.min(times.requestTimeoutMs, times.awayAfterMs)
      this.#limit = waiters.runtime.timers.after(maxMs, () => resolve('unfinished'))
    })
    const writing = waiters.held(this.#write(fence, value), this.#deps.cause)
    this.#writing = writing
    const write = Promise.race([writing, writeTimeout])
    // No caller gets the loaded object itself until the write has ended, because the write would store that caller's changes.
    const copy: SharedResult = (callerCodec) => shareValue(value, codec)(callerCodec)
    const stored = await waiter.writing(this.#number, copy, budget.withinOuter(write, 'unfinished'))
    this.#limit?.cancel()
    const isStored = stored !== null && stored !== 'unfinished'
    // Sharing encodes the value once more, which a miss without other callers should not pay for.
    if (!isStored || (stored.outcome === 'loaded' && waiter.hasOthers))
      waiter.ended(this.#number, shareValue(value, codec))
    else if (stored.outcome !== 'loaded') waiter.ended(this.#number, copy, true)
    if (isStored) return stored
    return { outcome: 'not-stored', value: stored === null ? value : (copy(codec) as V) }
  }

  /**
   * Writes the value unless the key was deleted or overwritten during the load. Resolves with the key's resulting value, or null if it has
   * none. Never rejects.
   */
  async #write(fence: Fence, value: V): Promise<FillResult<V> | null> {
    try {
      const loaded = { fence, value, metadata: this.#metadata }
      const stored = await storeValue(this.#deps, loaded, this.#deps.times.requestTimeoutMs)
      const isTouched = stored?.applied === false && stored.value === undefined && stored.version > 0
      this.#wakeAfter(fence.afterWrite(isTouched))
      if (stored?.applied === true) return { outcome: 'loaded', value }
      if (stored?.value !== undefined) return { outcome: 'not-stored', value: stored.value as V }
      if (stored !== null && fence.mayHaveExpired) this.#deps.waiters.lateLoads.report(this.#deps, 'lease')
    } catch (error) {
      this.#writeFailure = { error }
      this.#wakeAfter(fence.release())
    }
    return null
  }

  /**
   * Calls the loader, and aborts it once it exceeds both `FILL_LOAD_MS` and the waiters' longest timeout, because a hung loader would keep
   * the key from being cached.
   */
  async #runLoader(): Promise<V> {
    const { waiters, waiter, budget, loader, cause } = this.#deps
    const { clock, timers } = waiters.runtime
    const startedAt = clock.monotonicMs()
    const checkDeadline = (): void => {
      const maxMs = Math.max(FILL_LOAD_MS, waiter.maxMs)
      const remainingMs = startedAt + maxMs - clock.monotonicMs()
      if (remainingMs > 0) this.#limit = timers.after(remainingMs, checkDeadline)
      else this.abort(loaderTimeout(maxMs))
    }
    checkDeadline()
    const { dependencies } = this.#metadata
    try {
      return await whileLoading(
        { client: waiters, name: waiter.name, budget: budget.forLoader(), cause, dependencies },
        () => callLoader(loader, this.#metadata.startLoader(this.#controller.signal)),
      )
    } finally {
      this.#limit?.cancel()
      this.#metadata.endLoader()
      waiter.dependencies = dependencies
      waiter.loaderTook(clock.monotonicMs() - startedAt)
    }
  }

  /**
   * Whether the other waiting callers should fail with this error too. Aborts are never passed on, because those callers still want the
   * value. Nor is an outage before the loader, because they may be allowed to load without the cluster.
   */
  #isShared(error: unknown): boolean {
    if (!this.#metadata.hasLoaderStarted && isUnavailable(error)) return false
    return !this.#controller.signal.aborted && !this.#deps.scope.isAborted && !isAbort(error)
  }

  /** Lets the other callers read again once the lease is gone. */
  #wakeAfter(released: Promise<void> | undefined): void {
    const { waiters, waiter } = this.#deps
    if (released !== undefined) void waiters.held(released, this.#deps.cause).then(() => waiter.wakeAll())
  }
}

const ignore = (): undefined => undefined

const isAbort = (error: unknown): boolean =>
  error instanceof QuorateError ? error.code === 'ABORTED' : isError(error) && error.name === 'AbortError'
