// Decides for each tenth of a second whether gathering pays (docs/internals/node.md, "Gathering").
//
// Gathering saves the fixed cost of batches, but leaves the thread idle while the one batch is in flight. Which of the two is larger depends
// on the network, the disks and the other processes of the machine. The clients wait for their replies, so their rate shows the answer.

export const WINDOW_MS = 100
/** A thread that is less busy without gathering is not the limit, so its calls never wait. */
export const UTILIZATION_MIN = 0.6
/** One in so many windows tries the choice that seems to be worse. */
export const TRIAL_PERIOD = 12
/** The weight of the latest comparison in the average. */
const WEIGHT = 0.25
/** A larger logarithm of two rates comes from a change of the load, and must not outweigh the other comparisons. */
const LOG_RATIO_MAX = 0.5

export interface LoadClocks {
  /** Monotonic time in ms. */
  readonly now: () => number
  /** The total time for which the event loop has been idle since an arbitrary point, in ms. */
  readonly idleMs: () => number
}

export class GatheringBenefit {
  readonly #clocks: LoadClocks
  #window = { number: 0, at: -Infinity, idleMs: 0, calls: 0, gathers: false }
  /** Null if the load has paused during the previous window. */
  #previous: { readonly rate: number; readonly gathers: boolean } | null = null
  /** The average logarithm of the rate with gathering, divided by the rate without it. */
  #advantage = 0

  constructor(clocks: LoadClocks) {
    this.#clocks = clocks
  }

  /** Counts the calls that a batch has answered, and returns true if the next batch should gather. */
  pays(answered: number): boolean {
    const at = this.#clocks.now()
    this.#window.calls += answered
    if (at - this.#window.at >= WINDOW_MS) this.#beginWindow(at)
    return this.#window.gathers
  }

  #beginWindow(at: number): void {
    const ended = this.#window
    const elapsedMs = at - ended.at
    const idleMs = this.#clocks.idleMs()
    const latest =
      elapsedMs < 2 * WINDOW_MS ? { rate: ended.calls / elapsedMs, gathers: ended.gathers } : null
    const utilization = elapsedMs < Infinity ? 1 - (idleMs - ended.idleMs) / elapsedMs : 0
    // Gathering makes the thread idle, so only a window without it can show that the thread is not the limit.
    const isBusy = latest?.gathers === true || utilization >= UTILIZATION_MIN
    if (latest !== null && this.#previous?.gathers === !latest.gathers) {
      const logRatio = Math.log(latest.rate / this.#previous.rate) * (latest.gathers ? 1 : -1)
      this.#advantage +=
        WEIGHT * (Math.max(-LOG_RATIO_MAX, Math.min(LOG_RATIO_MAX, logRatio)) - this.#advantage)
    }
    this.#previous = latest
    const number = ended.number + 1
    const isTrial = number % TRIAL_PERIOD === 0
    const seemsToPay = this.#advantage >= 0
    this.#window = { number, at, idleMs, calls: 0, gathers: isBusy && seemsToPay !== isTrial }
  }
}
