// One run of a loader, for all callers of this client that wait for its key. It belongs to them together: the one whose loader it is may
// give up, and the load goes on for the others.
import { QuorateError } from '@quorate/protocol'
import { isError, type Timer } from '@quorate/runtime'
import type { FillTimes, Loader } from '../api/get-or-set-options.ts'
import { isUnavailable, isUncacheable } from '../calls/failures.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import { FILL_LOAD_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import { callLoader } from './call-loader.ts'
import { type Fence, isMarkedUncacheable, FillLease, UncacheableMarker } from './lease.ts'
import { whileLoading } from './recursion-guard.ts'
import { loaderTimeout } from './timeout-errors.ts'
import { markUncacheable, notCachedError } from './uncacheable.ts'
import type { RunningLoad, Waiter, Waiters } from './waiters.ts'

export interface LoadDeps<V> {
  readonly key: Uint8Array
  readonly events: Events
  readonly waiters: Waiters
  readonly waiter: Waiter
  readonly access: KeyHandle<V>
  readonly loader: Loader<V>
  readonly times: FillTimes
  /** Whether the caller whose loader this is has aborted. */
  readonly isAborted: () => boolean
}

/** `lost`: another client got the lease first. `late`: it was over when its answer came, so another client may be loading already. */
export type LoadOutcome<V> = { readonly value: V } | 'lost' | 'late'

export class Load<V> implements RunningLoad {
  heldAt: number = Number.POSITIVE_INFINITY
  readonly #deps: LoadDeps<V>
  readonly #controller = new AbortController()
  /** Its place among the loads of this client. */
  #number = 0
  /** Fires when the load, or the write behind it, may be taking too long. */
  #limit: Timer | null = null

  constructor(deps: LoadDeps<V>) {
    this.#deps = deps
  }

  abort(reason: unknown): void {
    this.#controller.abort(reason)
  }

  /**
   * Takes the lease of the key, which was free when it was `seen`, and loads. The lease counts from `readAt`, when that read began. Null as
   * `seen`: the cluster does not answer, and the value will not be kept.
   */
  run(seen: KeyState<V> | null, readAt: number, timeoutMs: number): Promise<LoadOutcome<V>> {
    const { waiters, waiter } = this.#deps
    const work = async (): Promise<LoadOutcome<V>> =>
      seen === null ? { value: await this.#load(null) } : this.#run(seen, readAt, timeoutMs)
    const end = waiters.held(waiter.trackLoad(this, work()))
    // Nobody may be left to hear of a failure.
    end.catch(() => undefined)
    return end
  }

  async #run(seen: KeyState<V>, readAt: number, timeoutMs: number): Promise<LoadOutcome<V>> {
    const { waiters, access, times } = this.#deps
    const { clock, timers, random } = waiters.runtime
    // Callers that waited for another client's load of such a value would have to load it themselves afterwards.
    if (isMarkedUncacheable(seen))
      return { value: await this.#load(new UncacheableMarker(access, seen.version)) }
    const { leaseMs } = times
    const leaseUntil = seen.t + leaseMs + random.next()
    // Not with the signal of the caller: a lease that was taken and not heard of would hold up all others.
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
      value: await this.#load(new FillLease(access, { version: held.version, leaseUntil }, times, timers)),
    }
  }

  /**
   * Loads, writes the value in the place of the fence, and takes that away if there is none to write. Without a fence nothing is written.
   */
  async #load(fence: Fence | null): Promise<V> {
    const { waiters, waiter } = this.#deps
    this.#number = waiters.nextLoadNumber()
    try {
      const value = await this.#runLoader()
      if (value !== undefined && fence !== null) return await this.#store(fence, value)
      waiter.ended(this.#number, () => value)
      this.#wakeAfter(fence?.release())
      return value
    } catch (error) {
      if (this.#isShared(error)) waiter.ended(this.#number, rethrow(error))
      this.#wakeAfter(fence?.release())
      throw error
    }
  }

  /** Writes the value, and returns it, or the newer one that is there. Never rejects: the value itself is good. */
  async #store(fence: Fence, value: V): Promise<V> {
    const { waiters, waiter, times } = this.#deps
    // A renewal of the lease may have to end first. The write goes on behind, and its condition tells whether it still may.
    const writeTimeout = new Promise<null>((resolve) => {
      this.#limit = waiters.runtime.timers.after(times.requestTimeoutMs, () => resolve(null))
    })
    const write = waiters.held(this.#write(fence, value))
    const stored = await waiter.writing(this.#number, value, Promise.race([write, writeTimeout]))
    this.#limit?.cancel()
    if (stored === null) waiter.ended(this.#number, () => value)
    waiter.wake()
    return stored === null ? value : stored.value
  }

  /**
   * Writes the value, if nobody has deleted or written the key meanwhile. Resolves with the value that is there then, or null if there is
   * none. Never rejects.
   */
  async #write(fence: Fence, value: V): Promise<{ readonly value: V } | null> {
    const { access, times } = this.#deps
    const { requestTimeoutMs, ttl } = times
    try {
      const stored = await access.replace(await fence.end(), value, { timeout: requestTimeoutMs, ttl })
      if (stored.applied) return { value }
      if (stored.value !== undefined) return { value: stored.value as V }
      if (stored.version > 0) this.#wakeAfter(fence.releaseTouched())
    } catch (error) {
      this.#wakeAfter(isUncacheable(error) ? this.#refused(fence, error) : fence.release())
    }
    return null
  }

  /** Tells of a value that no cluster could keep, and leaves a note of it for the others. Never rejects. */
  async #refused(fence: Fence, error: QuorateError): Promise<void> {
    const { key, access, events } = this.#deps
    events.emit('error', { error: notCachedError(key, error) })
    await markUncacheable(access, await fence.end())
  }

  /** Calls the loader, and gives it up if it takes longer than all who wait for it would: it may hang, and nobody else loads meanwhile. */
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
      return await whileLoading(waiters, key, () => callLoader(loader, this.#controller.signal))
    } finally {
      this.#limit?.cancel()
    }
  }

  /** Whether the other callers end with this error, too. They still want a value if only this caller aborted, with whatever signal. */
  #isShared(error: unknown): boolean {
    return !this.#controller.signal.aborted && !this.#deps.isAborted() && !isAbort(error)
  }

  #wakeAfter(released: Promise<void> = Promise.resolve()): void {
    const { waiters, waiter } = this.#deps
    void waiters.held(released).then(() => waiter.wake())
  }
}

const rethrow = (error: unknown) => (): never => {
  throw error
}

const isAbort = (error: unknown): boolean =>
  error instanceof QuorateError ? error.code === 'ABORTED' : isError(error) && error.name === 'AbortError'
