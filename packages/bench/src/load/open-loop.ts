// The open loop of all loads with a fixed rate. It starts each operation when it is due, without waiting for earlier operations, so a stall
// of the servers shows in the latency of every operation that it delays.
import { performance } from 'node:perf_hooks'
import { Schedule } from './schedule.ts'

export interface Pace {
  /** Returns the time from one operation to the next. */
  readonly nextGapMs: () => number
  /** The shortest sleep. The operations that become due during a sleep start together. Default: 1. */
  readonly tickMs?: number
  /** An operation that is due while this many are in flight is dropped. Otherwise slow servers would exhaust the client's memory. */
  readonly inFlightMax: number
}

interface OpenLoad<Request, Answer> {
  /** Returns null to stop the loop. */
  readonly next: () => Request | null
  readonly send: (request: Request) => Promise<Answer>
  readonly completed: (latencyMs: number, answer: Answer) => void
  readonly failed: (error: unknown, request: Request, latencyMs: number) => void
  readonly dropped?: (request: Request) => void
}

export class OpenLoop<Request, Answer> {
  /** Resolves when the loop has stopped, and its last operation has ended. */
  readonly ended: Promise<void>
  readonly #pace: Pace
  readonly #load: OpenLoad<Request, Answer>
  readonly #schedule: Schedule
  #timer: NodeJS.Timeout | undefined
  #inFlight = 0
  #isStopped = false
  #resolve = (): void => {}

  constructor(pace: Pace, load: OpenLoad<Request, Answer>) {
    this.#pace = pace
    this.#load = load
    this.#schedule = new Schedule(performance.now(), pace.nextGapMs)
    this.ended = new Promise((resolve) => (this.#resolve = resolve))
    this.#startDue()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    if (this.#inFlight === 0) this.#resolve()
  }

  #startDue(): void {
    const { tickMs = 1, inFlightMax } = this.#pace
    // The time is read once, so that a generator that has fallen behind still returns to its answers.
    for (let due = this.#schedule.takeDue(performance.now()); due > 0; due--) {
      const request = this.#load.next()
      if (request === null) return this.stop()
      if (this.#inFlight >= inFlightMax) this.#load.dropped?.(request)
      else this.#start(request)
    }
    this.#timer = setTimeout(
      () => this.#startDue(),
      Math.max(tickMs, this.#schedule.waitMs(performance.now())),
    )
  }

  #start(request: Request): void {
    const fromMs = performance.now()
    this.#inFlight += 1
    this.#load.send(request).then(
      (answer) => this.#load.completed(this.#end(fromMs), answer),
      (error: unknown) => this.#load.failed(error, request, this.#end(fromMs)),
    )
  }

  /** Returns the latency. */
  #end(fromMs: number): number {
    if (--this.#inFlight === 0 && this.#isStopped) this.#resolve()
    return performance.now() - fromMs
  }
}

/** Runs numbered operations at equal gaps, and drops none. Only successful operations have a latency. */
export async function timeAtRate(
  perSecond: number,
  seconds: number,
  send: (index: number) => Promise<unknown>,
): Promise<{ latenciesMs: number[]; errors: unknown[] }> {
  const latenciesMs: number[] = []
  const errors: unknown[] = []
  let started = 0
  const pace = { nextGapMs: () => 1_000 / perSecond, inFlightMax: Infinity }
  await new OpenLoop(pace, {
    next: () => (started < perSecond * seconds ? started++ : null),
    send,
    completed: (latencyMs) => latenciesMs.push(latencyMs),
    failed: (error) => errors.push(error),
  }).ended
  return { latenciesMs, errors }
}
