// Measures a wait for the cluster without a stall of this process, for which the cluster is not to blame.
import { STALL_THRESHOLD_MS } from './stall-tolerant-timers.ts'

/** A stall is measured from the first reading that it delays, so the readings must be closer than the threshold. */
const INTERVAL_MS_MIN = STALL_THRESHOLD_MS / 2

/** The owner reads the stopwatch at least every `intervalMs`. A late reading shows a stall. All times are monotonic ms. */
export class Stopwatch {
  readonly #startedAt: number
  #readAt: number
  #elapsedMs = 0
  /** Only the longest stall is left out. A process whose turns are all long would otherwise hardly notice a slow cluster. */
  #stallMs = 0

  constructor(now: number) {
    this.#startedAt = now
    this.#readAt = now
  }

  /** Grows with the wait, so that thousands of waits during an outage need only a few timers each. */
  get intervalMs(): number {
    return Math.max(INTERVAL_MS_MIN, this.#elapsedMs / 2)
  }

  /** Returns the time since the start, without the stall. */
  read(now: number): number {
    const lateMs = now - this.#readAt - this.intervalMs
    if (lateMs >= STALL_THRESHOLD_MS) this.#stallMs = Math.max(this.#stallMs, lateMs)
    this.#readAt = now
    this.#elapsedMs = now - this.#startedAt - this.#stallMs
    return this.#elapsedMs
  }
}
