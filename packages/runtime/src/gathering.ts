// The pacer's rule for a busy thread: a batch waits for the clients that the previous one has just answered (docs/internals/node.md,
// "Gathering").
//
// Clients that each wait for their reply form two groups that take turns, so their batches are half as large as they could be. Such clients
// show themselves by their constant number: whenever a batch ends, as many calls are answered or waiting as the last time. Calls that
// arrive by themselves vary in number, and waiting for more of them would only add latency.

/** The longest wait for the missing calls. */
export const GATHER_MS_MAX = 2
/** Answered clients that have sent nothing for this long are not expected any more, so the first call after a pause never waits. */
export const RETURN_MS_MAX = 5
/** Fewer calls would often be equal in number by chance. */
export const CLIENTS_MIN = 8
/**
 * Gathering leaves the thread idle while the one batch is in flight, which costs more than it saves if the flight is long, as between
 * zones. The utilization then falls below this, and gathering stops.
 */
export const UTILIZATION_MIN = 0.7
export const UTILIZATION_WINDOW_MS = 100
/** The number of clients counts as constant after this many equal counts. A smaller count, as from a late client, cancels two of them. */
export const EQUAL_COUNTS_MIN = 4
const EQUAL_COUNTS_MAX = 16
/** After each further wait in vain, twice as many batches do not wait, up to half of this. */
const PAUSE_BATCHES_MAX = 512

export interface GatheringDeps {
  /** Monotonic time in ms. */
  readonly now: () => number
  /** The total time for which the event loop has been idle since an arbitrary point, in ms. */
  readonly idleMs: () => number
  /** Called for each batch that has waited for all its clients. */
  readonly gathered?: (() => void) | undefined
}

export class Gathering {
  readonly #deps: GatheringDeps
  #clients = 0
  /** Invariant: from 0 to `EQUAL_COUNTS_MAX`. */
  #equalCounts = 0
  /** The number of calls that the next batch should have. Invariant: 0 or `#clients`. */
  #expected = 0
  #answeredAt = 0
  #state: 'answered' | 'waiting' | 'timedOut' = 'answered'
  /** The length of the last pause, and the number of its batches that are left. */
  #pause = { length: 0, left: 0 }
  #sample = { at: -Infinity, idleMs: 0, utilization: 0 }

  constructor(deps: GatheringDeps) {
    this.#deps = deps
  }

  get expected(): number {
    return this.#expected
  }

  /** Called when no batch is in flight any more. `calls` counts those that were just answered, and those that wait. */
  answered(calls: number): void {
    const isEqual = calls === this.#clients
    if (isEqual) this.#equalCounts = Math.min(EQUAL_COUNTS_MAX, this.#equalCounts + 1)
    else if (calls < this.#clients && this.#equalCounts >= 2) this.#equalCounts -= 2
    else [this.#clients, this.#equalCounts] = [calls, 0]
    this.#expected = 0
    if (!isEqual || calls < CLIENTS_MIN || this.#equalCounts < EQUAL_COUNTS_MIN) return
    if (this.#pause.left > 0) this.#pause.left -= 1
    else if (this.#isBusy()) {
      this.#expected = calls
      this.#answeredAt = this.#deps.now()
      this.#state = 'answered'
    }
  }

  /** Returns true if a batch of so many calls must wait. The pacer then calls `timedOut` in time. */
  holds(calls: number): boolean {
    if (calls >= this.#expected || this.#state === 'timedOut') return false
    if (this.#state === 'answered' && this.#deps.now() - this.#answeredAt > RETURN_MS_MAX) {
      this.#expected = 0
      return false
    }
    this.#state = 'waiting'
    return true
  }

  timedOut(): void {
    this.#state = 'timedOut'
  }

  sent(calls: number): void {
    if (this.#expected === 0) return
    const length = calls >= this.#expected ? 0 : Math.min(PAUSE_BATCHES_MAX, 2 * this.#pause.length + 1)
    // A single late client is common, so only the second wait in vain begins a pause.
    this.#pause = { length, left: length >> 1 }
    if (length === 0 && this.#state !== 'answered') this.#deps.gathered?.()
    this.#expected = 0
  }

  #isBusy(): boolean {
    const at = this.#deps.now()
    const elapsedMs = at - this.#sample.at
    if (elapsedMs >= UTILIZATION_WINDOW_MS) {
      const idleMs = this.#deps.idleMs()
      const utilization = elapsedMs === Infinity ? 0 : 1 - (idleMs - this.#sample.idleMs) / elapsedMs
      this.#sample = { at, idleMs, utilization }
    }
    return this.#sample.utilization >= UTILIZATION_MIN
  }
}
