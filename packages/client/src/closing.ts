// The time between the call of `close` and the end of the client, in which earlier calls finish (docs/guide/client.md, "Closing, reloads
// and tests").
import { AsyncLocalStorage } from 'node:async_hooks'
import type { QuorateError } from '@quorate/protocol'
import { clientClosed, errorOf } from './calls/failures.ts'
import type { PendingWork } from './calls/pending-work.ts'
import type { UserOperations } from './dispatch/user-operations.ts'
import { outerWork } from './fill/recursion-guard.ts'
import type { Waiters } from './fill/waiters.ts'
import type { RemovalRetries } from './removals/removal-retries.ts'
import type { ClientRuntime } from './runtime.ts'
import type { InvalidationRetries } from './tags/invalidation-retries.ts'

export interface ClosingDeps {
  readonly runtime: Pick<ClientRuntime, 'timers'>
  readonly work: PendingWork
  readonly operations: Pick<UserOperations, 'isIdle'>
  readonly waiters: Waiters
  readonly retries: InvalidationRetries
  readonly removals: RemovalRetries
}

/** A call that runs a function of the application. A `lock` is no pending work, because `settled` must not wait for it. */
interface EnclosingCall {
  readonly kind: 'lock' | 'work'
  isOver: boolean
}

interface Wait {
  readonly isMet: () => boolean
  readonly end: () => void
}

export class Closing {
  /** True while `close` waits, and refuses new calls. Afterwards the operations themselves refuse them. */
  isRefusing = false
  readonly #deps: ClosingDeps
  readonly #enclosing = new AsyncLocalStorage<readonly EnclosingCall[]>()
  readonly #waits = new Set<Wait>()
  #runningLocks = 0
  #isCheckDue = false

  constructor(deps: ClosingDeps) {
    this.#deps = deps
  }

  /** Starts a call whose function may still use the client while it closes. Loaders have a context of their own. */
  async enclose<T>(kind: EnclosingCall['kind'], start: () => Promise<T>): Promise<T> {
    const call = { kind, isOver: false }
    if (kind === 'lock') this.#runningLocks += 1
    try {
      return await this.#enclosing.run([...this.#enclosingCalls(), call], start)
    } finally {
      call.isOver = true
      if (kind === 'lock') this.#runningLocks -= 1
      this.#checkSoon()
    }
  }

  /** Returns the error for a call that begins now, or null if it may run. */
  refusal(): QuorateError | null {
    return this.isRefusing && this.#caller() === null ? errorOf(clientClosed, 'not-done') : null
  }

  /** Resolves when all calls and all repeats have ended, or after `maxMs`. */
  finished(maxMs: number): Promise<void> {
    const { work, retries, removals } = this.#deps
    work.onEnd = retries.onIdle = removals.onIdle = this.#checkSoon
    for (const loop of [...retries.loops, ...removals.loops]) loop.retryNow()
    return this.#until(() => work.isIdle && this.#runningLocks === 0, maxMs)
  }

  /**
   * Returns the wait of a function that calls `close`, and so cannot wait for its own call; null for other callers. Pending work does not
   * tell its calls apart, so a function that is part of it waits only for the requests in flight.
   */
  finishedBesideCaller(maxMs: number): Promise<void> | null {
    const { work, operations } = this.#deps
    const caller = this.#caller()
    return caller && this.#until(() => (caller === 'lock' ? work : operations).isIdle, maxMs)
  }

  /** Ends all waits, because the client aborts what is left. */
  end(): void {
    this.isRefusing = false
    for (const wait of this.#waits) wait.end()
  }

  #enclosingCalls(): EnclosingCall[] {
    return this.#enclosing.getStore()?.filter(({ isOver }) => !isOver) ?? []
  }

  /** Returns `work` if any pending work encloses the caller, `lock` if only locks do, and otherwise null. */
  #caller(): EnclosingCall['kind'] | null {
    const calls = this.#enclosingCalls()
    if (outerWork(this.#deps.waiters) !== undefined || calls.some(({ kind }) => kind === 'work'))
      return 'work'
    return calls.length > 0 ? 'lock' : null
  }

  #until(isMet: () => boolean, maxMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        this.#waits.delete(wait)
        resolve()
      }
      const wait = { isMet, end }
      const timer = this.#deps.runtime.timers.after(maxMs, end)
      this.#waits.add(wait)
      this.#checkSoon()
    })
  }

  /** The check waits for the end of the turn, because between two steps of an adapter's call the client is idle for some microtasks. */
  readonly #checkSoon = (): void => {
    if (this.#waits.size === 0 || this.#isCheckDue) return
    const { runtime, retries, removals } = this.#deps
    this.#isCheckDue = true
    runtime.timers.endOfTurn(() => {
      this.#isCheckDue = false
      if (retries.isIdle && removals.isIdle) for (const wait of this.#waits) if (wait.isMet()) wait.end()
    })
  }
}

/** Returns `start`, or a function that throws `CLOSED` if the call comes too late. */
export function unlessClosing<Start extends (...args: never[]) => unknown>(
  { closing, isAdapter }: { readonly closing: Closing; readonly isAdapter: boolean },
  start: Start,
): Start | (() => never) {
  const refusal = isAdapter ? null : closing.refusal()
  if (refusal === null) return start
  return () => {
    throw refusal
  }
}
