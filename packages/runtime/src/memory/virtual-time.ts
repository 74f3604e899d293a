// Virtual time: the single event queue of a test or simulation. Each event runs, followed by its promise callbacks, before the next event
// starts.
import TinyQueue from 'tinyqueue'
import type { Clock } from '../clock.ts'
import { asError } from '../errors.ts'
import { setImmediate } from '../real/native-timers.ts'
import type { Timer, Timers } from '../timers.ts'

/** Events run in batches: the event loop polls the operating system once per batch instead of once per event. */
const BATCH_EVENTS = 64

/**
 * Times are rounded to multiples of 1/1,024 ms. With a power of two, floating-point sums are exact, so no timer fires early because of a
 * rounding error, and a positive delay always advances time.
 */
const TICKS_PER_MS = 1_024

/** Running more than this many events without time advancing is treated as an infinite loop. */
const INSTANT_EVENTS_MAX = 200_000

/**
 * The initial wall-clock time (2026-01-01T00:00:00Z). It is far from the monotonic time, so that code cannot mix up the two clocks
 * unnoticed.
 */
export const VIRTUAL_EPOCH_MS = 1_767_225_600_000

/** Events of this kind are omitted from the trace. */
export const UNTRACED = ''

/** The process that an event belongs to. Events are dropped if the process is dead, and deferred while it is paused. */
export interface EventOwner {
  readonly name: string
  readonly alive: boolean
  /** Returns true if the owner keeps the event for later. */
  defer(event: ScheduledEvent): boolean
}

export class ScheduledEvent implements Timer {
  timeMs: number
  sequence: number
  readonly owner: EventOwner
  readonly kind: string
  readonly digest: number
  readonly run: () => void
  /** The connection that the event arrived on. Events from the same connection stay in order. */
  source: object | null = null
  cancelled = false
  keepsAlive = true

  constructor(
    timeMs: number,
    sequence: number,
    owner: EventOwner,
    kind: string,
    run: () => void,
    digest: number,
  ) {
    this.timeMs = timeMs
    this.sequence = sequence
    this.owner = owner
    this.kind = kind
    this.run = run
    this.digest = digest
  }

  cancel(): void {
    this.cancelled = true
  }

  keepAlive(keepsAlive: boolean): void {
    this.keepsAlive = keepsAlive
  }
}

/** Receives every event before it runs. `digest` distinguishes events of the same kind. */
export interface EventTrace {
  event(timeMs: number, owner: string, kind: string, digest: number): void
}

interface Run {
  readonly untilMs: number
  readonly done: () => boolean
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class VirtualTime {
  /** The clock and the timers of a process that never pauses or dies. */
  readonly clock: Clock = {
    monotonicMs: () => this.#nowMs,
    wallMs: () => VIRTUAL_EPOCH_MS + this.#nowMs,
  }
  readonly timers: Timers = {
    after: (delayMs, callback) => this.schedule(delayMs, immortal, 'timer', callback),
    endOfTurn: (callback) => void this.schedule(0, immortal, 'turn', callback),
  }
  /** Simultaneous events run in the order in which they were scheduled. */
  readonly #heap = new TinyQueue<ScheduledEvent>(
    [],
    (left, right) => left.timeMs - right.timeMs || left.sequence - right.sequence,
  )
  readonly #trace: EventTrace | null
  #nowMs = 0
  #sequence = 0
  #instantEvents = 0
  readonly #runs = new Set<Run>()
  /** The number of event loop turns that are scheduled but have not run yet. */
  #turns = 0
  #isAutoAdvancing = false

  constructor(trace: EventTrace | null = null) {
    this.#trace = trace
  }

  /** Milliseconds since the start of the simulation. */
  get nowMs(): number {
    return this.#nowMs
  }

  /** Returns the number of pending events that would keep `owner` alive, or any owner if omitted. */
  armed(owner?: EventOwner): number {
    return this.#heap.data.filter(
      (event) => !event.cancelled && event.keepsAlive && (owner === undefined || event.owner === owner),
    ).length
  }

  /** `kind` names the event in the trace, unless it is `UNTRACED`. */
  schedule(
    delayMs: number,
    owner: EventOwner,
    kind: string,
    run: () => void,
    digest: number = 0,
  ): ScheduledEvent {
    const timeMs = Math.ceil((this.#nowMs + Math.max(0, delayMs)) * TICKS_PER_MS) / TICKS_PER_MS
    const event = new ScheduledEvent(timeMs, this.#sequence++, owner, kind, run, digest)
    this.#heap.push(event)
    if (this.#isAutoAdvancing) this.#arm()
    return event
  }

  /** Records in the trace that something was delivered to `owner` during the current event. */
  arrived(owner: EventOwner, kind: string, digest: number): void {
    this.#trace?.event(this.#nowMs, owner.name, kind, digest)
  }

  /** Requeues an event that a paused owner deferred. The event runs after all events that are already due. */
  release(event: ScheduledEvent): void {
    event.timeMs = this.#nowMs
    event.sequence = this.#sequence++
    this.#heap.push(event)
  }

  /**
   * Runs events until `done` returns true or `budgetMs` has elapsed. Resolves with the last result of `done`, or rejects if an event
   * throws.
   *
   * - With an infinite budget, the run ends when the queue is empty, and the clock stays at the last event.
   * - Set `everyMs` if `done` is expensive. It is then called at the start, at the end, and at most once per `everyMs` of virtual time.
   * - Several runs may be active at the same time, and each ends independently.
   */
  async run(budgetMs: number, done: () => boolean = never, everyMs: number = 0): Promise<boolean> {
    if (done()) return true
    let nextCheckAtMs = this.#nowMs + everyMs
    let reached = false
    const check = (): boolean => {
      if (this.#nowMs < nextCheckAtMs) return false
      nextCheckAtMs = this.#nowMs + everyMs
      reached = done()
      return reached
    }
    await new Promise<void>((resolve, reject) => {
      this.#runs.add({ untilMs: this.#nowMs + budgetMs, done: check, resolve, reject })
      this.#arm()
    })
    // Check once more, because the final event may have satisfied `done` without a later event to trigger a check.
    return reached || done()
  }

  /** Advances time until the promise settles, and returns its result. Rejects if `budgetMs` elapses first. */
  async until<T>(promise: Promise<T>, budgetMs: number = 70_000): Promise<T> {
    let settled = false
    const settle = (): void => {
      settled = true
    }
    promise.then(settle, settle)
    if (!(await this.run(budgetMs, () => settled)))
      throw new Error(`the promise did not settle within ${budgetMs} ms of virtual time`)
    return promise
  }

  /**
   * Makes time advance automatically whenever an event is scheduled, at one event per event loop turn. Intended for tests that await the
   * code under test directly, such as suites that also run against real implementations.
   */
  autoAdvance(): this {
    this.#isAutoAdvancing = true
    return this
  }

  #arm(): void {
    if (this.#turns > 0) return
    this.#turns = this.#isAutoAdvancing ? 1 : BATCH_EVENTS
    // Give each event its own `setImmediate`. Node drains the promise callbacks between two immediates, so one event's promise chain
    // finishes before the next event runs.
    for (let count = this.#turns; count > 0; count -= 1) setImmediate(this.#turn)
  }

  readonly #turn = (): void => {
    this.#turns -= 1
    try {
      this.#takeTurn()
    } catch (error) {
      if (this.#runs.size === 0) throw error
      for (const run of this.#runs) this.#end(run, () => run.reject(asError(error)))
    }
    const hasWork = this.#runs.size > 0 || (this.#isAutoAdvancing && this.#heap.peek() !== undefined)
    if (hasWork) this.#arm()
  }

  #takeTurn(): void {
    let untilMs = Infinity
    for (const run of this.#runs)
      if (run.done()) this.#end(run, run.resolve)
      else untilMs = Math.min(untilMs, run.untilMs)
    if (this.#runs.size === 0 && !this.#isAutoAdvancing) return
    if (this.#step(untilMs)) return
    for (const run of this.#runs) if (run.untilMs === untilMs) this.#end(run, run.resolve)
  }

  #end(run: Run, settle: () => void): void {
    this.#runs.delete(run)
    settle()
  }

  /** Runs the next runnable event. Returns false if no event is due by `untilMs`. */
  #step(untilMs: number): boolean {
    for (;;) {
      const next = this.#heap.peek()
      if (next === undefined || next.timeMs > untilMs) {
        if (untilMs !== Infinity) this.#nowMs = Math.max(this.#nowMs, untilMs)
        return false
      }
      this.#heap.pop()
      if (next.cancelled || !next.owner.alive || next.owner.defer(next)) continue
      this.#advance(next)
      if (next.kind !== UNTRACED) this.#trace?.event(next.timeMs, next.owner.name, next.kind, next.digest)
      next.run()
      return true
    }
  }

  #advance({ timeMs, owner, kind }: ScheduledEvent): void {
    if (timeMs > this.#nowMs) this.#instantEvents = 0
    this.#nowMs = Math.max(this.#nowMs, timeMs)
    this.#instantEvents += 1
    if (this.#instantEvents > INSTANT_EVENTS_MAX)
      throw new Error(
        `virtual time is stuck at ${this.#nowMs} ms: ${owner.name} keeps scheduling events without a delay (${kind})`,
      )
  }
}

const never = (): boolean => false

const immortal: EventOwner = { name: 'test', alive: true, defer: never }
