// A load that starts operations at a fixed rate. It does not wait for earlier operations, so a stall shows in the p99 at its full length.
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Operation, Tally } from './tally.ts'

/** An operation that is due while this many are in flight is dropped. Otherwise slow servers would exhaust the client's memory. */
const IN_FLIGHT_MAX = 16_384

export interface Pace {
  /** Returns the time from one operation to the next. */
  readonly nextGapMs: () => number
  /** The period of the timer that starts the operations that are due. */
  readonly tickMs: number
  readonly inFlightMax: number
  /** `due` includes the stalls of this process, but also the lateness of its timer. */
  readonly latencyFrom: 'due' | 'start'
}

export const evenPace = (perSecond: number): Pace => ({
  nextGapMs: () => 1_000 / perSecond,
  tickMs: 2,
  inFlightMax: IN_FLIGHT_MAX,
  latencyFrom: 'start',
})

export class PacedLoad {
  readonly #operation: Operation
  readonly #pace: Pace
  readonly #running: Promise<void>
  #inFlight = 0
  #isStopping = false
  #tally = new Tally()

  constructor(operation: Operation, pace: Pace) {
    this.#operation = operation
    this.#pace = pace
    this.#running = this.#run()
  }

  /** The operations that have ended since the last `takeTally`. */
  get tally(): Tally {
    return this.#tally
  }

  /** Returns the tally, and begins a new one. */
  takeTally(): Tally {
    const tally = this.#tally
    this.#tally = new Tally()
    return tally
  }

  /** Resolves when the last operation has ended. */
  stop(): Promise<void> {
    this.#isStopping = true
    return this.#running
  }

  async #run(): Promise<void> {
    const { nextGapMs, tickMs } = this.#pace
    for (let dueAtMs = performance.now(); !this.#isStopping; await sleep(tickMs))
      for (const nowMs = performance.now(); dueAtMs <= nowMs; dueAtMs += nextGapMs()) this.#start(dueAtMs)
    while (this.#inFlight > 0) await sleep(tickMs)
  }

  #start(dueAtMs: number): void {
    if (this.#inFlight >= this.#pace.inFlightMax) {
      this.#tally.drop()
      return
    }
    const fromMs = this.#pace.latencyFrom === 'due' ? dueAtMs : performance.now()
    const end = (outcome: keyof Tally['counts']): void => {
      this.#inFlight -= 1
      this.#tally.record(outcome, performance.now() - fromMs)
    }
    this.#inFlight += 1
    this.#operation().then(end, () => end('failed'))
  }
}
