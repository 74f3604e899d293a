// One deadline and one signal for several operations and a user's own function.
import { type ErrorCode, QuorateError } from '@quorate/protocol'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { LATE_MS } from '../time/stall-tolerant-timers.ts'

export interface SpanOptions {
  readonly runtime: Pick<ClientRuntime, 'clock' | 'timers' | 'random'>
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** No caller waits for it. */
  readonly isBehind?: boolean
}

/** The options of an operation inside the span. */
export interface ScopedCallOptions {
  readonly timeout: number
  readonly signal?: AbortSignal
}

export class Span {
  readonly #runtime: SpanOptions['runtime']
  readonly #signal: AbortSignal | undefined
  readonly isBehind: boolean
  #deadlineAt: number
  readonly #ends = new Set<(error: QuorateError) => void>()
  /** Set when the span was ended: nothing more begins, for this reason. */
  #ended: QuorateError | null = null

  constructor({ runtime, timeoutMs, signal, isBehind = false }: SpanOptions) {
    this.#runtime = runtime
    this.isBehind = isBehind
    this.#signal = signal
    const beganAt = this.now
    this.#deadlineAt = beganAt + timeoutMs
    // As for a single operation, a long turn does not count: nothing can leave before the turn ends.
    runtime.timers.endOfTurn(() => {
      const delayMs = this.now - beganAt
      if (delayMs >= LATE_MS) this.#deadlineAt += delayMs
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
   * Returns the options for the next operation, with what is left of the deadline, and no more than `longestMs`.
   * @throws QuorateError `TIMEOUT`, `ABORTED` or `CLOSED`, `not-done`: that operation has not begun.
   */
  callOptions(longestMs: number = Number.POSITIVE_INFINITY): ScopedCallOptions {
    this.check()
    const timeout = Math.min(this.remainingMs, longestMs)
    return this.#signal === undefined ? { timeout } : { timeout, signal: this.#signal }
  }

  /** Settles as the promise does, or rejects earlier: at the deadline, with the error of `late`, at the signal, or at `end`. */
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

  /** Ends the span with this error: what waits now, and what would begin later. */
  end(code: ErrorCode, message: string): void {
    this.#ended = new QuorateError(code, 'not-done', message)
    for (const end of this.#ends) end(this.#ended)
  }

  /** Throws if nothing more may begin. @throws QuorateError as `callOptions` does. */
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

/** The spans under way in one client. */
export class Spans {
  readonly #runtime: SpanOptions['runtime']
  readonly #spans = new Set<Span>()
  #isClosed = false
  /** Is called when the last span that somebody waits for has ended. */
  onIdle: (() => void) | null = null

  constructor(runtime: SpanOptions['runtime']) {
    this.#runtime = runtime
  }

  get isIdle(): boolean {
    return [...this.#spans].every(({ isBehind }) => isBehind)
  }

  async run<T>(options: Omit<SpanOptions, 'runtime'>, work: (span: Span) => Promise<T>): Promise<T> {
    const span = new Span({ ...options, runtime: this.#runtime })
    if (this.#isClosed) span.end('CLOSED', CLOSED)
    this.#spans.add(span)
    try {
      return await work(span)
    } finally {
      this.#spans.delete(span)
      if (this.onIdle !== null && this.isIdle) this.onIdle()
    }
  }

  /** Ends what waits for users' functions and pauses. Operations are ended by `Calls`. */
  close(): void {
    this.#isClosed = true
    for (const span of this.#spans) span.end('CLOSED', CLOSED)
  }
}
