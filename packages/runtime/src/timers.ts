/** A scheduled timer. `cancel` is idempotent, and safe to call after the timer has fired. */
export interface Timer {
  cancel(): void
  /** Sets whether the timer keeps the process alive, as Node's `ref` and `unref` do. The timer fires in either case. */
  keepAlive?(keepsAlive: boolean): void
}

/** Schedules callbacks. There is no promise-based variant because production code never sleeps: it waits for events with a deadline. */
export interface Timers {
  /** Runs `callback` once, not before `delayMs` from now. */
  after(delayMs: number, callback: () => void): Timer
  /** Runs `callback` at the end of the event loop turn (`setImmediate`), after all ready I/O has been handled. */
  endOfTurn(callback: () => void): void
}
