// Limits how long a `getOrSet` waits for the cluster, so that its loader has the rest of the timeout (the option `awayAfter`).
import type { Timer } from '@quorate/runtime'
import type { FillTimes } from '../api/get-or-set-options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ClientRuntime } from '../runtime.ts'

/** All times are ms since the call. They follow from the scope's deadline, which moves if the process stalls right after the call. */
export class Budget {
  readonly #scope: DeadlineScope
  readonly #times: FillTimes
  readonly #timers: ClientRuntime['timers']
  #startMs = 0

  constructor(scope: DeadlineScope, times: FillTimes, timers: ClientRuntime['timers']) {
    this.#scope = scope
    this.#times = times
    this.#timers = timers
  }

  get elapsedMs(): number {
    return this.#times.timeoutMs - this.#scope.remainingMs
  }

  get usedMs(): number {
    return this.elapsedMs - this.#startMs
  }

  get remainingMs(): number {
    return Math.max(0, this.#times.awayAfterMs - this.usedMs)
  }

  /** Grants the whole budget again, after the call has waited for a load and not for the cluster. */
  restart(): void {
    this.#startMs = this.elapsedMs
  }

  /** Counts the whole call against the budget again. */
  undoRestarts(): void {
    this.#startMs = 0
  }

  /** Reads the key. Resolves with null if the cluster is too slow or unavailable, and the options allow loading without it. */
  read<V>(access: KeyHandle<V>): Promise<KeyState<V> | null> {
    const options = this.#scope.callOptions(this.#times.requestTimeoutMs)
    const { remainingMs } = this
    if (remainingMs === 0) return Promise.resolve(null)
    const reading = access.read(options)
    // An ordinary first read times out within the budget, so a hit needs no timer.
    return options.timeout <= remainingMs ? reading.catch((error) => this.#away(error)) : this.within(reading)
  }

  /** Resolves with null if the budget ends before the requests, which go on, or if they find the cluster unavailable. */
  within<T>(requests: Promise<T>): Promise<T | null> {
    return this.until(this.#startMs + this.#times.awayAfterMs, requests).catch((error) => this.#away(error))
  }

  /** Settles as `promise` does, or resolves with null at `atMs`. */
  until<T>(atMs: number, promise: Promise<T>): Promise<T | null> {
    // The deadline ends all waits, and it must be the one to do so.
    if (atMs >= this.#times.timeoutMs) return promise
    return new Promise((resolve, reject) => {
      let timer: Timer | null = null
      const check = (): void => {
        const remainingMs = atMs - this.elapsedMs
        // A timer may fire up to 1 ms early.
        if (remainingMs >= 1 || timer === null) timer = this.#timers.after(Math.max(0, remainingMs), check)
        else resolve(null)
      }
      check()
      promise.finally(() => timer?.cancel()).then(resolve, reject)
    })
  }

  #away(error: unknown): null {
    if (this.#times.loadsIfUnavailable && isUnavailable(error) && this.#scope.remainingMs > 0) return null
    throw error
  }
}
