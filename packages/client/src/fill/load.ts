// One run of a loader, shared by all callers in this client that are waiting for the key. If the caller that supplied the loader gives up,
// the load continues for the others.
import { QuorateError } from '@quorate/protocol'
import { isError, type Timer } from '@quorate/runtime'
import type { FillTimes, LoadContext, Loader } from '../api/get-or-set-options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import { isUncacheable } from '../calls/failures.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_LOAD_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import type { Codec } from '../values/codec.ts'
import { isLarge } from '../values/large-value.ts'
import { encodeUserValue } from '../values/value.ts'
import { callLoader } from './call-loader.ts'
import { type Fence, isMarkedUncacheable, FillLease, UncacheableMarker } from './lease.ts'
import { type FillTags, LoadMetadata } from './load-metadata.ts'
import { whileLoading } from './recursion-guard.ts'
import { type SharedOutcome, shareError, shareValue } from './shared-outcome.ts'
import { loaderTimeout } from './timeout-errors.ts'
import { markUncacheable, notCachedError } from './uncacheable.ts'
import type { RunningLoad, Waiter, Waiters } from './waiters.ts'

export interface LoadDeps<V> {
  readonly key: Uint8Array
  readonly events: Events
  readonly waiters: Waiters
  readonly waiter: Waiter
  readonly access: KeyHandle<V>
  readonly codec: Codec
  readonly loader: Loader<V, LoadContext>
  readonly tags: FillTags
  readonly times: FillTimes
  /** Whether the caller that supplied the loader has aborted. */
  readonly isAborted: () => boolean
}

/**
 * The loaded value, or why the loader did not run:
 * - `lost`: another client acquired the lease first.
 * - `late`: the lease had expired by the time it was confirmed, so another client may already be loading.
 */
export type LoadOutcome<V> = { readonly value: V } | 'lost' | 'late'

export class Load<V> implements RunningLoad {
  heldAt: number = Number.POSITIVE_INFINITY
  number: number = Number.POSITIVE_INFINITY
  readonly #deps: LoadDeps<V>
  readonly #metadata: LoadMetadata
  readonly #controller = new AbortController()
  /** The timeout timer for the loader, and then for the write of its value. */
  #limit: Timer | null = null

  constructor(deps: LoadDeps<V>) {
    this.#deps = deps
    this.#metadata = new LoadMetadata(deps)
  }

  abort(reason: unknown): void {
    this.#controller.abort(reason)
  }

  /**
   * Acquires the key's lease and runs the loader. `seen` is the read that found the lease free, and the lease duration is measured from
   * that read's start, `readAt`. If `seen` is null, the cluster is unavailable and the value is not stored.
   */
  run(seen: KeyState<V> | null, readAt: number, timeoutMs: number): Promise<LoadOutcome<V>> {
    const { waiters, waiter } = this.#deps
    const work = async (): Promise<LoadOutcome<V>> =>
      seen === null ? { value: await this.#load(null) } : this.#run(seen, readAt, timeoutMs)
    const end = waiters.held(waiter.trackLoad(this, work()))
    // Avoid an unhandled rejection, because all callers may have stopped waiting.
    end.catch(() => undefined)
    return end
  }

  async #run(seen: KeyState<V>, readAt: number, timeoutMs: number): Promise<LoadOutcome<V>> {
    const { waiters, access, times } = this.#deps
    const { clock, timers, random } = waiters.runtime
    const needsMoment = this.#metadata.needsMoment(seen)
    // Take no lease for an uncacheable value. Other clients would wait for this load, and then have to load the value themselves anyway.
    if (isMarkedUncacheable(seen))
      return { value: await this.#load(new UncacheableMarker(access, seen.version), needsMoment) }
    const { leaseMs } = times
    const leaseUntil = seen.t + leaseMs + random.next()
    // Do not pass the caller's signal. An aborted write could still acquire the lease, and that orphaned lease would block all other
    // callers.
    const held = await access
      .writeLease(seen, { leaseMs, leaseUntil }, { timeout: timeoutMs })
      .catch((error: unknown) => {
        if (times.loadsIfUnavailable && isUnavailable(error)) return null
        throw error
      })
    if (held === null) return { value: await this.#load(null) }
    if (!held.applied) return 'lost'
    const now = clock.monotonicMs()
    if (now - readAt >= leaseMs) return 'late'
    this.heldAt = now
    return {
      value: await this.#load(
        new FillLease(access, { version: held.version, leaseUntil }, times, timers),
        needsMoment,
      ),
    }
  }

  /**
   * Runs the loader and replaces the key's temporary entry (`fence`) with the value, or deletes that entry if there is no value. If `fence`
   * is null, nothing is written.
   */
  async #load(fence: Fence | null, needsMoment = false): Promise<V> {
    const { waiters, waiter, codec } = this.#deps
    this.number = waiters.nextLoadNumber()
    try {
      if (needsMoment) await this.#metadata.takeMoment()
      const value = await this.#runLoader()
      if (value !== undefined && fence !== null) return await this.#store(fence, value)
      waiter.ended(this.number, shareValue(value, codec))
      this.#wakeAfter(fence?.release())
      return value
    } catch (error) {
      if (this.#isShared(error)) waiter.ended(this.number, shareError(error))
      this.#wakeAfter(fence?.release())
      throw error
    }
  }

  /**
   * Writes the value and returns it, or returns the key's newer value if another write came first. Never rejects, because the loaded value
   * is usable even if the write fails.
   */
  async #store(fence: Fence, value: V): Promise<V> {
    const { waiters, waiter, times, codec } = this.#deps
    // Limit the wait, because a lease renewal may have to finish before the write. After the timeout the write continues in the background,
    // still guarded by its version condition.
    const writeTimeout = new Promise<'unfinished'>((resolve) => {
      this.#limit = waiters.runtime.timers.after(times.requestTimeoutMs, () => resolve('unfinished'))
    })
    const write = waiters.held(this.#write(fence, value))
    // No caller gets the loaded object itself until the write has ended, because the write would store that caller's changes.
    const copy: SharedOutcome = (callerCodec) => shareValue(value, codec)(callerCodec)
    const stored = await waiter.writing(this.number, copy, Promise.race([write, writeTimeout]))
    this.#limit?.cancel()
    if (stored === null || stored === 'unfinished') waiter.ended(this.number, shareValue(value, codec))
    waiter.wake()
    if (stored === 'unfinished') return copy(codec) as V
    return stored === null ? value : stored.value
  }

  /**
   * Writes the value unless the key was deleted or overwritten, or a tag invalidated, during the load. Resolves with the key's resulting
   * value, or null if it has none. Never rejects.
   */
  async #write(fence: Fence, value: V): Promise<{ readonly value: V } | null> {
    const { access, times, codec } = this.#deps
    try {
      const options = await this.#metadata.writeOptions(false)
      if (options === null) {
        await markUncacheable(access, await fence.end())
        return null
      }
      const isSlow = times.allowsLarge && isLarge(encodeUserValue(value, codec))
      // If the lease expired while a large value is on its way, the write would fail at every load.
      if (isSlow) await fence.prolong(times.timeoutMs)
      const stored = await access.replace(await fence.end(), value, {
        ...options,
        timeout: isSlow ? times.timeoutMs : times.requestTimeoutMs,
      })
      if (stored.applied) return { value }
      if (stored.value !== undefined) return { value: stored.value as V }
      if (stored.version > 0) this.#wakeAfter(fence.releaseTouched())
    } catch (error) {
      this.#wakeAfter(isUncacheable(error) ? this.#refused(fence, error) : fence.release())
    }
    return null
  }

  /** Emits an error for a value that can never be stored, and marks the key as uncacheable for other callers. Never rejects. */
  async #refused(fence: Fence, error: QuorateError): Promise<void> {
    const { key, access, events } = this.#deps
    events.emitNotCached(notCachedError(key, error))
    await markUncacheable(access, await fence.end())
  }

  /**
   * Calls the loader, and aborts it once it exceeds both `FILL_LOAD_MS` and the waiters' longest timeout, because a hung loader would block
   * all other loads of the key.
   */
  async #runLoader(): Promise<V> {
    const { key, waiters, waiter, loader } = this.#deps
    const { clock, timers } = waiters.runtime
    const startedAt = clock.monotonicMs()
    const checkDeadline = (): void => {
      const maxMs = Math.max(FILL_LOAD_MS, waiter.maxMs)
      const remainingMs = startedAt + maxMs - clock.monotonicMs()
      if (remainingMs > 0) this.#limit = timers.after(remainingMs, checkDeadline)
      else this.abort(loaderTimeout(maxMs))
    }
    checkDeadline()
    try {
      return await whileLoading(waiters, key, () =>
        callLoader(loader, this.#metadata.context(this.#controller.signal)),
      )
    } finally {
      this.#limit?.cancel()
      waiter.loaderTook(clock.monotonicMs() - startedAt)
    }
  }

  /**
   * Whether the other waiting callers should fail with this error too. Aborts are never passed on, because those callers still want the
   * value.
   */
  #isShared(error: unknown): boolean {
    return !this.#controller.signal.aborted && !this.#deps.isAborted() && !isAbort(error)
  }

  #wakeAfter(released: Promise<void> = Promise.resolve()): void {
    const { waiters, waiter } = this.#deps
    void waiters.held(released).then(() => waiter.wake())
  }
}

const isAbort = (error: unknown): boolean =>
  error instanceof QuorateError ? error.code === 'ABORTED' : isError(error) && error.name === 'AbortError'
