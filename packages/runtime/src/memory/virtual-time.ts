// Virtual time: the one queue of events of a test or of a simulated world. An event runs, its promise callbacks run, then the next.
import type { Clock } from '../clock.ts'
import { asError } from '../errors.ts'
import { setImmediate } from '../real/native-timers.ts'
import type { Timer, Timers } from '../timers.ts'
import { EventHeap } from './event-heap.ts'

/** Events run in batches: the event loop polls the operating system once per batch instead of once per event. */
const BATCH_EVENTS = 64

/**
 * Times are whole ticks, a power of two of them in a millisecond: sums are exact, no timer fires a rounding error too early,
 * and a delay above zero always moves time on.
 */
const TICKS_PER_MS = 1_024

/** More events than this at one instant are a loop that would never end. */
const INSTANT_EVENTS_MAX = 200_000

/** The wall clock at the start (2026-01-01T00:00:00Z), far from the monotonic one, so that no code takes one for the other. */
export const VIRTUAL_EPOCH_MS = 1_767_225_600_000

/** The kind of an event that is no part of the trace. */
export const UNTRACED = ''

/** The process that an event belongs to. A dead one gets no event any more, a paused one gets it later. */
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
  /** The connection that brought the event: events of one connection keep their order. */
  source: object | null = null
  cancelled = false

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
}

/** Hears of every event before it runs. `digest` tells two events of one kind apart. */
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
  readonly #heap = new EventHeap<ScheduledEvent>()
  readonly #trace: EventTrace | null
  #nowMs = 0
  #sequence = 0
  #instantEvents = 0
  readonly #runs = new Set<Run>()
  /** Turns of the event loop that are asked for and have not come yet. */
  #turns = 0
  #isAutoAdvancing = false

  constructor(trace: EventTrace | null = null) {
    this.#trace = trace
  }

  /** Milliseconds since the start of the world. */
  get nowMs(): number {
    return this.#nowMs
  }

  /** The number of events still to run, of one owner or of all. */
  armed(owner?: EventOwner): number {
    return this.#heap.count((event) => !event.cancelled && (owner === undefined || event.owner === owner))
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

  /** Tells the trace of something that reached the owner as part of the event that runs. */
  arrived(owner: EventOwner, kind: string, digest: number): void {
    this.#trace?.event(this.#nowMs, owner.name, kind, digest)
  }

  /** Puts an event that a paused owner kept behind everything that is due now. */
  release(event: ScheduledEvent): void {
    event.timeMs = this.#nowMs
    event.sequence = this.#sequence++
    this.#heap.push(event)
  }

  /**
   * Runs events until `done` says so or `budgetMs` have passed; resolves with what `done` said last. With an infinite budget it
   * runs until no event is left, and time stays at the last one. `everyMs` spares a `done` that costs more than the events: it is
   * asked at the start, at the end, and in between at most once in so much virtual time. Rejects with what an event throws.
   * Several runs may go on at once, each with an end of its own.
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
    // The last event of all may have made it true, and no event has followed that would have asked.
    return reached || done()
  }

  /** Lets time pass until the promise settles, and settles as it does. Rejects if `budgetMs` pass before. */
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
   * From now on, time passes by itself whenever an event is armed, one event in each turn of the event loop. For tests that await
   * the code under test directly, such as a suite that real implementations pass as well.
   */
  autoAdvance(): this {
    this.#isAutoAdvancing = true
    return this
  }

  #arm(): void {
    if (this.#turns > 0) return
    this.#turns = this.#isAutoAdvancing ? 1 : BATCH_EVENTS
    // Node runs all promise callbacks between two immediates, however long their chain.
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

  /** Runs the next live event; false when there is none before `untilMs`. */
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
