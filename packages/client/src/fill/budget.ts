// Limits how long a `getOrSet` waits for the cluster, so that its loader has the rest of the timeout (the option `awayAfter`).
//
// The budget ends only the wait, not the requests. A lease that is confirmed after the loader has started is released, because a deletion
// may have come in between. A cluster whose two round trips exceed `awayAfter` therefore caches nothing, which is why the default is 45 %
// of the timeout and not a third.
import type { Timer } from '@quorate/runtime'
import type { FillTimes } from '../api/get-or-set-options.ts'
import { isUnavailable } from '../api/unavailable.ts'
import { unordered } from '../api/unordered.ts'
import type { DeadlineScope } from '../compound/deadline-scope.ts'
import type { KeyState, KeyHandle } from '../compound/key-handle.ts'
import type { ClientRuntime } from '../runtime.ts'
import { Stopwatch } from '../time/stopwatch.ts'
import { NestedBudget, type NestedWait } from './nested-budget.ts'

/** Whether the result of a wait is a hit, which spends no budget of the enclosing loaders unless it is slow. */
type HitTest<T> = (result: T) => boolean

/** All times are ms since the call. They follow from the scope's deadline, which moves if the process stalls right after the call. */
export class Budget {
  readonly #scope: DeadlineScope
  readonly #times: FillTimes
  readonly #timers: ClientRuntime['timers']
  /** The budget of the loader that made this call, if any. */
  readonly #outer: NestedBudget | null
  #startMs = 0

  constructor(
    scope: DeadlineScope,
    times: FillTimes,
    timers: ClientRuntime['timers'],
    outer: NestedBudget | null,
  ) {
    this.#scope = scope
    this.#times = times
    this.#timers = timers
    this.#outer = outer
  }

  get elapsedMs(): number {
    return this.#times.timeoutMs - this.#scope.remainingMs
  }

  get usedMs(): number {
    return this.elapsedMs - this.#startMs
  }

  get remainingMs(): number {
    return this.isOuterSpent ? 0 : Math.max(0, this.#times.awayAfterMs - this.usedMs)
  }

  get isNested(): boolean {
    return this.#outer !== null
  }

  get isOuterSpent(): boolean {
    return this.#outer !== null && this.#times.loadsIfUnavailable && this.#outer.isSpent
  }

  /** Returns the budget for the calls inside this call's loader, which starts now. */
  forLoader(): NestedBudget {
    return new NestedBudget(this.#scope, this.#times, this.usedMs, this.#outer)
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
  read<V>(
    access: Pick<KeyHandle<V>, 'read'>,
    isHit?: HitTest<KeyState<V> | null>,
  ): Promise<KeyState<V> | null> {
    const options = this.#scope.callOptions(this.#times.requestTimeoutMs)
    const { remainingMs } = this
    if (remainingMs === 0) return Promise.resolve(null)
    const reading = access.read(options)
    // An ordinary first read times out within the budget, so a hit needs no timer.
    return options.timeout <= remainingMs
      ? this.withinOuter(reading, null, isHit).catch((error) => this.#away(error))
      : this.within(reading, isHit)
  }

  /** Like `read`, but holds back no write of the key. Otherwise the callers that wait for a load would delay its own write. */
  poll<V>(access: KeyHandle<V>): Promise<KeyState<V> | null> {
    return this.read({ read: (options) => access.read({ ...unordered, ...options }) })
  }

  /** Resolves with null if the budget ends before the requests, which go on, or if they find the cluster unavailable. */
  within<T>(requests: Promise<T>, isHit?: HitTest<T | null>): Promise<T | null> {
    const waiting = this.until(this.#startMs + this.#times.awayAfterMs, requests)
    return this.withinOuter(waiting, null, isHit).catch((error) => this.#away(error))
  }

  /** Counts a wait against the budgets of the enclosing loaders. Resolves with `fallback` if one of them ends first. */
  withinOuter<T, const F>(waiting: Promise<T>, fallback: F, isHit?: HitTest<T | F>): Promise<T | F> {
    return this.#outer === null ? waiting : this.#nested(this.#outer.startWait(), waiting, fallback, isHit)
  }

  async #nested<T, F>(
    wait: NestedWait,
    waiting: Promise<T>,
    fallback: F,
    isHit?: HitTest<T | F>,
  ): Promise<T | F> {
    const stopwatch = new Stopwatch(this.#scope.now)
    const untilCheckMs = (): number => {
      const waitedMs = stopwatch.read(this.#scope.now)
      const maxMs = this.#times.loadsIfUnavailable ? wait.maxMs() : Infinity
      return Math.min(maxMs - waitedMs, stopwatch.intervalMs)
    }
    let result: T | F = fallback
    try {
      result = await this.#race(waiting, untilCheckMs, fallback)
      return result
    } finally {
      wait.end(stopwatch.read(this.#scope.now), isHit?.(result) === true)
    }
  }

  /** Settles as `promise` does, or resolves with null at `atMs`. */
  until<T>(atMs: number, promise: Promise<T>): Promise<T | null> {
    // The deadline ends all waits, and it must be the one to do so.
    if (atMs >= this.#times.timeoutMs) return promise
    return this.#race(promise, () => atMs - this.elapsedMs, null)
  }

  /** Asks `leftMs` again whenever its time has passed, and resolves with `fallback` once no time is left. */
  #race<T, F>(promise: Promise<T>, leftMs: () => number, fallback: F): Promise<T | F> {
    return new Promise((resolve, reject) => {
      let timer: Timer | null = null
      const check = (): void => {
        const remainingMs = leftMs()
        // A timer may fire up to 1 ms early.
        if (remainingMs >= 1 || timer === null) timer = this.#timers.after(Math.max(0, remainingMs), check)
        else resolve(fallback)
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
