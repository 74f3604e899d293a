// One run of a loader, for all callers of this client that wait for its key. It belongs to them together: the one whose loader it is may
// give up, and the load goes on for the others.
import { QuorateError } from '@quorate/protocol'
import { isError, type Timer } from '@quorate/runtime'
import type { FillTimes, Loader } from '../api/get-or-set-options.ts'
import { isAway, isUnkeepable } from '../calls/failures.ts'
import type { Seen, SeenKey } from '../compound/seen.ts'
import { FILL_LOAD_MS } from '../limits.ts'
import type { Events } from '../observe/events.ts'
import { callLoader } from './call-loader.ts'
import { type Fence, isUnkept, Lease, Note } from './lease.ts'
import { whileLoading } from './own-key.ts'
import { loadsTooLong } from './too-long.ts'
import { leaveNote, notKept } from './unkeepable.ts'
import type { RunningLoad, Waiter, Waiters } from './waiters.ts'

export interface LoadDeps<V> {
  readonly key: Uint8Array
  readonly events: Events
  readonly waiters: Waiters
  readonly waiter: Waiter
  readonly access: SeenKey<V>
  readonly loader: Loader<V>
  readonly times: FillTimes
  /** Whether the caller whose loader this is has aborted. */
  readonly isAborted: () => boolean
}

/** `lost`: another client got the lease first. `late`: it was over when its answer came, so another client may be loading already. */
export type LoadEnd<V> = { readonly value: V } | 'lost' | 'late'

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
  run(seen: Seen<V> | null, readAt: number, timeoutMs: number): Promise<LoadEnd<V>> {
    const { waiters, waiter } = this.#deps
    const work = async (): Promise<LoadEnd<V>> =>
      seen === null ? { value: await this.#load(null) } : this.#run(seen, readAt, timeoutMs)
    const end = waiters.held(waiter.during(this, work()))
    // Nobody may be left to hear of a failure.
    end.catch(() => undefined)
    return end
  }

  async #run(seen: Seen<V>, readAt: number, timeoutMs: number): Promise<LoadEnd<V>> {
    const { waiters, access, times } = this.#deps
    const { clock, timers, random } = waiters.runtime
    // Callers that waited for another client's load of such a value would have to load it themselves afterwards.
    if (isUnkept(seen)) return { value: await this.#load(new Note(access, seen.version)) }
    const { leaseMs } = times
    const leaseUntil = seen.t + leaseMs + random.next()
    // Not with the signal of the caller: a lease that was taken and not heard of would hold up all others.
    const held = await access
      .hold(seen, { leaseMs, leaseUntil }, { timeout: timeoutMs })
      .catch((error: unknown) => {
        if (times.mayDoWithout && isAway(error)) return null
        throw error
      })
    if (held === null) return { value: await this.#load(null) }
    if (!held.applied) return 'lost'
    const now = clock.monotonicMs()
    if (now - readAt >= leaseMs) return 'late'
    this.heldAt = now
    return {
      value: await this.#load(new Lease(access, { version: held.version, leaseUntil }, times, timers)),
    }
  }

  /**
   * Loads, writes the value in the place of the fence, and takes that away if there is none to write. Without a fence nothing is written.
   */
  async #load(fence: Fence | null): Promise<V> {
    const { waiters, waiter } = this.#deps
    this.#number = waiters.begun()
    try {
      const value = await this.#called()
      if (value !== undefined && fence !== null) return await this.#keep(fence, value)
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
  async #keep(fence: Fence, value: V): Promise<V> {
    const { waiters, waiter, times } = this.#deps
    // A renewal of the lease may have to end first. The write goes on behind, and its condition tells whether it still may.
    const writeTimeout = new Promise<null>((resolve) => {
      this.#limit = waiters.runtime.timers.after(times.requestTimeoutMs, () => resolve(null))
    })
    const write = waiters.held(this.#write(fence, value))
    const kept = await waiter.writing(this.#number, value, Promise.race([write, writeTimeout]))
    this.#limit?.cancel()
    if (kept === null) waiter.ended(this.#number, () => value)
    waiter.wake()
    return kept === null ? value : kept.value
  }

  /**
   * Writes the value, if nobody has deleted or written the key meanwhile. Resolves with the value that is there then, or null if there is
   * none. Never rejects.
   */
  async #write(fence: Fence, value: V): Promise<{ readonly value: V } | null> {
    const { access, times } = this.#deps
    const { requestTimeoutMs, ttl } = times
    try {
      const kept = await access.replace(await fence.end(), value, { timeout: requestTimeoutMs, ttl })
      if (kept.applied) return { value }
      if (kept.value !== undefined) return { value: kept.value as V }
      if (kept.version > 0) this.#wakeAfter(fence.releaseTouched())
    } catch (error) {
      this.#wakeAfter(isUnkeepable(error) ? this.#refused(fence, error) : fence.release())
    }
    return null
  }

  /** Tells of a value that no cluster could keep, and leaves a note of it for the others. Never rejects. */
  async #refused(fence: Fence, error: QuorateError): Promise<void> {
    const { key, access, events } = this.#deps
    events.emit('error', { error: notKept(key, error) })
    await leaveNote(access, await fence.end())
  }

  /** Calls the loader, and gives it up if it takes longer than all who wait for it would: it may hang, and nobody else loads meanwhile. */
  async #called(): Promise<V> {
    const { key, waiters, waiter, loader } = this.#deps
    const { clock, timers } = waiters.runtime
    const beganAt = clock.monotonicMs()
    const checkDeadline = (): void => {
      const longestMs = Math.max(FILL_LOAD_MS, waiter.longestMs)
      const leftMs = beganAt + longestMs - clock.monotonicMs()
      if (leftMs > 0) this.#limit = timers.after(leftMs, checkDeadline)
      else this.abort(loadsTooLong(longestMs))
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
