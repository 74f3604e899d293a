// Time that passes like real time and can also skip ahead. Unlike `VirtualTime`, it suits tests that wait for real I/O.
//
// Under virtual time, a client that pauses would hang, or a loader would time out while it waits for a real database. A stall of the
// process is left out while a client waits for something, because it would look like a slow cluster. With idle clients all time counts,
// because a test may be sleeping until an entry expires.
import { performance } from 'node:perf_hooks'
import type { Clock } from '../clock.ts'
import { clearTimeout, now, setImmediate, setTimeout } from './native-timers.ts'
import { DELAY_MS_MAX } from './timers.ts'
import type { Timer, Timers } from '../timers.ts'

/** A request and its answer take about ten turns. Without a limit, a program that sends requests in a loop would block `settle` forever. */
const SETTLE_TURNS_MAX = 100

/**
 * While the foreground waits for something, the clock passes a due timer by at most this many ms. A stall of the process then causes no
 * timeout. Ordinary lateness of timers still counts, or the clock would fall behind a test that sleeps.
 */
const LATE_MS_MAX = 20
/** The same limit while a callback waits for the end of the turn. It is lower, because one request takes many turns. */
const TURN_MS_MAX = 2

interface ArmedTimer {
  /** Monotonic ms, including the skipped time. */
  readonly dueAt: number
  isForeground: boolean
  readonly callback: () => void
  handle?: ReturnType<typeof setTimeout>
}

export class SkippableTime {
  /** The wall clock does not use `Date`, which a test runner may have replaced before this module was loaded. */
  readonly clock: Clock = {
    monotonicMs: () => this.#read(),
    wallMs: () => Math.floor(performance.timeOrigin + this.clock.monotonicMs()),
  }
  /** Timers that keep the process alive. */
  readonly foreground: Timers = this.#timers(true)
  /** Timers that let the process exit. */
  readonly background: Timers = this.#timers(false)
  readonly #armed = new Set<ArmedTimer>()
  /** The skipped time, minus the stalls that were left out. */
  #offsetMs = 0
  /**
   * The clock's last reading. Invariant: the clock is read before the timers or immediates change, so a stall is judged by its own state.
   */
  #readMs = now()
  /** The number of callbacks that wait for the end of a turn. */
  #immediates = 0
  #foregroundImmediates = 0

  /** Returns the ms until the next foreground timer is due, or Infinity if none is armed. */
  untilForegroundMs(): number {
    let dueAt = Infinity
    for (const timer of this.#armed) if (timer.isForeground) dueAt = Math.min(dueAt, timer.dueAt)
    return Math.max(0, dueAt - this.clock.monotonicMs())
  }

  /** Moves the clock in one jump, fires the overdue timers in order, and settles. A timer that re-arms itself fires only once. */
  async skip(ms: number): Promise<void> {
    this.#readMs = this.#read() + ms
    this.#offsetMs += ms
    for (const timer of [...this.#armed].toSorted((one, other) => one.dueAt - other.dueAt))
      this.#endOfTurn(() => this.#fireIfDue(timer))
    await this.settle()
  }

  /** Waits for the work that needs turns of the event loop but no time. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < SETTLE_TURNS_MAX; turn += 1) {
      await new Promise<void>((resolve) => void setImmediate(resolve))
      if (this.#immediates === 0) return
    }
  }

  #read(): number {
    const realMs = now()
    const ms = realMs + this.#offsetMs
    const limitMs = ms - this.#readMs > TURN_MS_MAX ? this.#limitMs() : Infinity
    if (ms > limitMs) this.#offsetMs = limitMs - realMs
    return (this.#readMs = Math.max(this.#readMs, Math.min(ms, limitMs)))
  }

  /** Returns how far the clock may have moved since its last reading. */
  #limitMs(): number {
    let isWaiting = this.#foregroundImmediates > 0
    let dueAt = Infinity
    for (const timer of this.#armed) {
      isWaiting ||= timer.isForeground
      dueAt = Math.min(dueAt, timer.dueAt)
    }
    if (!isWaiting) return Infinity
    return this.#immediates > 0 ? this.#readMs + TURN_MS_MAX : Math.max(dueAt, this.#readMs) + LATE_MS_MAX
  }

  #timers(isForeground: boolean): Timers {
    return {
      after: (delayMs, callback) => this.#after(delayMs, callback, isForeground),
      endOfTurn: (callback) => this.#endOfTurn(callback, isForeground),
    }
  }

  #after(delayMs: number, callback: () => void, isForeground: boolean): Timer {
    const timer: ArmedTimer = { dueAt: this.clock.monotonicMs() + delayMs, isForeground, callback }
    this.#armed.add(timer)
    // The memory network and disk use a delay of 0, which `setTimeout` would turn into 1 ms for each frame and sync.
    if (delayMs <= 0) this.#endOfTurn(() => this.#fireIfDue(timer))
    else this.#arm(timer, delayMs)
    return {
      cancel: () => this.#disarm(timer),
      keepAlive: (keepsAlive) => {
        this.#read()
        timer.isForeground = isForeground && keepsAlive
        if (timer.isForeground) timer.handle?.ref()
        else timer.handle?.unref()
      },
    }
  }

  #endOfTurn(callback: () => void, isForeground: boolean = false): void {
    const count = (change: number): void => {
      this.#read()
      this.#immediates += change
      if (isForeground) this.#foregroundImmediates += change
    }
    count(1)
    setImmediate(() => {
      count(-1)
      callback()
    })
  }

  #fireIfDue(timer: ArmedTimer): void {
    if (!this.#armed.has(timer)) return
    const remainingMs = timer.dueAt - this.clock.monotonicMs()
    if (remainingMs > 0) return this.#arm(timer, remainingMs)
    this.#disarm(timer)
    timer.callback()
  }

  #arm(timer: ArmedTimer, delayMs: number): void {
    clearTimeout(timer.handle)
    timer.handle = setTimeout(() => this.#fireIfDue(timer), Math.min(Math.ceil(delayMs), DELAY_MS_MAX))
    if (!timer.isForeground) timer.handle.unref()
  }

  #disarm(timer: ArmedTimer): void {
    this.#read()
    clearTimeout(timer.handle)
    this.#armed.delete(timer)
  }
}
