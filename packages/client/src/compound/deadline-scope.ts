// Applies one deadline and one abort signal to a series of operations and user callbacks.
import { type ErrorCode, QuorateError } from '@quorate/protocol'
import type { Generation, PendingWork } from '../calls/pending-work.ts'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { STALL_THRESHOLD_MS } from '../time/stall-tolerant-timers.ts'

export interface DeadlineScopeOptions {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** The work from which this scope follows, if it may outlast that work. */
  readonly cause?: Generation
}

/** The options for an operation that runs inside the scope. */
export interface ScopedCallOptions {
  readonly timeout: number
  readonly signal?: AbortSignal
}

export class DeadlineScope {
  readonly #runtime: DeadlineScopeOptions['runtime']
  readonly #signal: AbortSignal | undefined
  #deadlineAt: number
  readonly #ends = new Set<(error: QuorateError) => void>()
  /** The error with which the scope was ended. Once it is set, no further operation starts. */
  #ended: QuorateError | null = null

  constructor({ runtime, timeoutMs, signal }: DeadlineScopeOptions) {
    this.#runtime = runtime
    this.#signal = signal
    const startedAt = this.now
    this.#deadlineAt = startedAt + timeoutMs
    // As for a single operation, extend the deadline after a long event loop turn, because nothing can be sent until the turn ends.
    runtime.timers.endOfTurn(() => {
      const delayMs = this.now - startedAt
      if (delayMs >= STALL_THRESHOLD_MS) this.#deadlineAt += delayMs
    })
  }

  get now(): number {
    return this.#runtime.clock.monotonicMs()
  }

  get isAborted(): boolean {
    return this.#signal?.aborted === true
  }

  get remainingMs(): number {
    return this.#deadlineAt - this.now
  }

  /**
   * Returns the options for the next operation. Its timeout is the scope's remaining time, capped at `maxMs`.
   * @throws QuorateError `TIMEOUT`, `ABORTED` or `CLOSED`; `not-done`, because the operation has not started.
   */
  callOptions(maxMs: number = Number.POSITIVE_INFINITY): ScopedCallOptions {
    // The check comes second, so that the timeout is positive whenever it passes.
    const timeout = Math.min(this.remainingMs, maxMs)
    this.check()
    return this.#signal === undefined ? { timeout } : { timeout, signal: this.#signal }
  }

  /** Settles as `promise` does, but rejects early if the deadline passes (with `late()`), the signal aborts, or `end` is called. */
  race<T>(promise: PromiseLike<T>, late: () => QuorateError = timedOut): Promise<T> {
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void): void => {
        timer.cancel()
        stopListening?.()
        this.#ends.delete(end)
        settle()
      }
      const end = (error: QuorateError): void => finish(() => reject(error))
      const abort = (): void => end(this.#aborted())
      const stopListening = this.#signal === undefined ? undefined : onAbort(this.#signal, abort)
      const timer = this.#runtime.timers.after(Math.max(0, this.remainingMs), () => end(late()))
      this.#ends.add(end)
      if (this.#signal?.aborted === true) abort()
      promise.then(
        (value) => finish(() => resolve(value)),
        (error: unknown) => finish(() => reject(error)),
      )
    })
  }

  /** Waits for a random time in the range, so that clients whose writes collided do not collide again. */
  async pause(minMs: number, maxMs: number): Promise<void> {
    this.check()
    const ms = minMs + (maxMs - minMs) * this.#runtime.random.next()
    await this.race(new Promise<void>((resolve) => void this.#runtime.timers.after(ms, resolve)))
  }

  /** Ends the scope. Pending waits and all later operations fail with this error. */
  end(code: ErrorCode, message: string): void {
    this.#ended = new QuorateError(code, 'not-done', message)
    for (const end of this.#ends) end(this.#ended)
  }

  /** Throws if the scope has ended, was aborted or has timed out. @throws QuorateError as `callOptions` does. */
  check(): void {
    if (this.#ended !== null) throw this.#ended
    if (this.#signal?.aborted === true) throw this.#aborted()
    if (this.remainingMs <= 0) throw timedOut()
  }

  #aborted(): QuorateError {
    return new QuorateError('ABORTED', 'not-done', 'the operation was aborted', {
      cause: this.#signal?.reason,
    })
  }
}

const CLOSED = 'the client was closed'

const timedOut = (): QuorateError => new QuorateError('TIMEOUT', 'not-done', 'the deadline passed')

/** The active deadline scopes of one client. A scope is pending work even between two of its operations. */
export class DeadlineScopes {
  readonly #runtime: DeadlineScopeOptions['runtime']
  readonly #scopes = new Set<DeadlineScope>()
  readonly #work: PendingWork
  #isClosed = false

  constructor(runtime: DeadlineScopeOptions['runtime'], work: PendingWork) {
    this.#runtime = runtime
    this.#work = work
  }

  async run<T>(
    { timeoutMs, signal, cause }: Omit<DeadlineScopeOptions, 'runtime'>,
    work: (scope: DeadlineScope) => Promise<T>,
  ): Promise<T> {
    const scope = new DeadlineScope({ runtime: this.#runtime, timeoutMs, signal })
    if (this.#isClosed) scope.end('CLOSED', CLOSED)
    this.#scopes.add(scope)
    const generation = this.#work.begin(cause)
    try {
      return await work(scope)
    } finally {
      this.#scopes.delete(scope)
      this.#work.end(generation)
    }
  }

  /** Ends all scopes, which interrupts their pauses and their waits for user callbacks. `CallDispatcher` ends the operations themselves. */
  close(): void {
    this.#isClosed = true
    for (const scope of this.#scopes) scope.end('CLOSED', CLOSED)
  }
}
