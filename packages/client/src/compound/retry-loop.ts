// Repeats background work, with short pauses, until none is left. It serves failed invalidations and failed removals of keys.
import type { Timer } from '@quorate/runtime'
import { INVALIDATION_RETRY_MS } from '../limits.ts'
import { withoutContext } from '../observe/async-context.ts'
import type { ClientRuntime } from '../runtime.ts'

export interface RetriedWork {
  /** Sends the waiting work until none is left or a request fails. Never rejects. */
  send(): Promise<void>
  isWaiting(): boolean
}

/** Invariant: from `schedule` until no work is waiting, or until `close`, either the timer is set or the work is being sent. */
export class RetryLoop {
  readonly #runtime: Pick<ClientRuntime, 'timers' | 'random'>
  readonly #work: RetriedWork
  /** Keeps the process alive until `close`, as the client's connections do. Otherwise an outage would let it exit with work waiting. */
  #timer: Timer | null = null
  #isSending = false
  #isClosed = false
  /** Each is called, and removes itself, when the loop ends. */
  readonly #onEnd = new Set<() => void>()

  constructor(runtime: Pick<ClientRuntime, 'timers' | 'random'>, work: RetriedWork) {
    this.#runtime = runtime
    this.#work = work
  }

  get isActive(): boolean {
    return this.#timer !== null || this.#isSending
  }

  schedule(): void {
    if (this.isActive || this.#isClosed) return
    const { timers, random } = this.#runtime
    // The pause is random, so that the clients of a recovering cluster do not all retry at once.
    const pauseMs = (INVALIDATION_RETRY_MS * (1 + random.next())) / 2
    // A retry sends the work of many calls, so a trace must not show it under the call that failed first.
    this.#timer = timers.after(pauseMs, () => void withoutContext(() => this.#send()))
  }

  /** Cuts the current pause short. */
  retryNow(): void {
    if (this.#timer !== null) void this.#send()
  }

  /** Resolves when no work is left, or after `maxMs`. */
  ended(maxMs: number): Promise<void> {
    if (this.#isClosed || !this.isActive) return Promise.resolve()
    return new Promise((resolve) => {
      const end = (): void => {
        limit.cancel()
        this.#onEnd.delete(end)
        resolve()
      }
      const limit = this.#runtime.timers.after(maxMs, end)
      this.#onEnd.add(end)
    })
  }

  close(): void {
    this.#isClosed = true
    this.#cancelTimer()
    for (const end of this.#onEnd) end()
  }

  async #send(): Promise<void> {
    this.#cancelTimer()
    this.#isSending = true
    await this.#work.send()
    this.#isSending = false
    if (this.#work.isWaiting()) this.schedule()
    else for (const end of this.#onEnd) end()
  }

  #cancelTimer(): void {
    this.#timer?.cancel()
    this.#timer = null
  }
}
