// Measures the work of one program or scan, without its waiting (docs/internals/node.md, "Clients' work").
import type { ConnectionMeter } from '@quorate/protocol'

/** The time goes only to reports. It must never reach the log or a decision, which have to be the same in every run. */
export class WorkStopwatch {
  /** The sum of all intervals, including those of discarded runs. */
  us = 0
  readonly #clock: { now(): number }
  readonly #meter: Pick<ConnectionMeter, 'charge'>
  #startedAt = 0

  constructor(clock: { now(): number }, meter: Pick<ConnectionMeter, 'charge'>) {
    this.#clock = clock
    this.#meter = meter
  }

  start(): void {
    this.#startedAt = this.#clock.now()
  }

  stop(): void {
    this.add((this.#clock.now() - this.#startedAt) * 1_000)
  }

  /** The connection is charged at once, because the request may never be answered. */
  add(us: number): void {
    this.us += us
    this.#meter.charge(us)
  }

  /** Passes on time that this stopwatch has measured for another program of the same connection. */
  moveTo(other: WorkStopwatch, us: number): void {
    this.us -= us
    other.us += us
  }
}

/** Takes the next step of a run. */
export function timedStep<Result>(
  run: Iterator<void, Result>,
  stopwatch: WorkStopwatch | undefined,
): IteratorResult<void, Result> {
  stopwatch?.start()
  const step = run.next()
  stopwatch?.stop()
  return step
}
