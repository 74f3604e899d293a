// The pacer's rule for a busy thread: a batch waits for the clients that the previous one has just answered (docs/internals/node.md,
// "Gathering").
//
// Clients that each wait for their reply form groups that take turns, so their batches are smaller than they could be. Such clients show
// themselves by their constant number: the calls that are answered, waiting or in flight at the end of a batch often reach that number,
// and never exceed it. Calls that arrive by themselves have no such bound, and waiting for more of them would only add latency.
import { GatheringBenefit, type LoadClocks } from './gathering-benefit.ts'

/** A batch stops waiting when no further call has arrived for this long. */
export const GATHER_MS_MAX = 2
/** Answered clients that have sent nothing for this long are not expected any more, so the first call after a pause never waits. */
export const RETURN_MS_MAX = 5
/** Fewer calls would often be equal in number by chance. */
export const CLIENTS_MIN = 8
/** The number of clients counts as constant once the calls have reached it this often. */
const EQUAL_COUNTS_MIN = 8
/** After so many smaller counts in a row, some clients have left. */
const SMALLER_COUNTS_MAX = 12
/** After each further wait in vain, twice as many batches do not wait, up to half of this. */
const PAUSE_BATCHES_MAX = 512

export interface GatheringDeps extends LoadClocks {
  /** Called for each batch that has waited for all its clients. */
  readonly gathered?: (() => void) | undefined
}

export interface CallCounts {
  readonly answered: number
  readonly waiting: number
  /** The calls of the other batches. */
  readonly inFlight: number
}

export class Gathering {
  readonly #deps: GatheringDeps
  #clients = 0
  #equalCounts = 0
  #smallerCounts = 0
  /** The number of calls that the next batch should have, or 0. */
  #expected = 0
  /** With fewer calls, the wait was in vain: not even half of the answered clients have returned. */
  #callsMin = 0
  /** The number of calls when `holds` was last asked. */
  #seen = 0
  #answeredAt = 0
  #state: 'answered' | 'waiting' | 'timedOut' = 'answered'
  /** The length of the last pause, and the number of its batches that are left. */
  #pause = { length: 0, left: 0 }
  readonly #benefit: GatheringBenefit

  constructor(deps: GatheringDeps) {
    this.#deps = deps
    this.#benefit = new GatheringBenefit(deps)
  }

  get expected(): number {
    return this.#expected
  }

  /** Called at the end of each batch. */
  ended({ answered, waiting, inFlight }: CallCounts): void {
    const calls = answered + waiting + inFlight
    this.#smallerCounts = calls < this.#clients ? this.#smallerCounts + 1 : 0
    if (calls === this.#clients) this.#equalCounts += 1
    else if (calls > this.#clients || this.#smallerCounts > SMALLER_COUNTS_MAX) {
      this.#clients = calls
      this.#equalCounts = this.#smallerCounts = 0
    }
    this.#expected = 0
    if (calls < CLIENTS_MIN || this.#equalCounts < EQUAL_COUNTS_MIN) return
    const pays = this.#benefit.pays(answered)
    if (this.#pause.left > 0) this.#pause.left -= 1
    else if (pays) {
      this.#expected = waiting + answered
      this.#callsMin = waiting + answered / 2
      this.#answeredAt = this.#deps.now()
      this.#state = 'answered'
    }
  }

  /** Returns true if a batch of so many calls must wait. The pacer then calls `timedOut` in time. */
  holds(calls: number): boolean {
    if (calls >= this.#expected || (this.#state === 'timedOut' && calls === this.#seen)) return false
    this.#seen = calls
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
    const length = calls >= this.#callsMin ? 0 : Math.min(PAUSE_BATCHES_MAX, 2 * this.#pause.length + 1)
    // The clients are late now and then, so only the second wait in vain begins a pause.
    this.#pause = { length, left: length >> 1 }
    if (calls >= this.#expected && this.#state !== 'answered') this.#deps.gathered?.()
    this.#expected = 0
  }
}
