// Decides whether a batch may be sent while earlier ones are in flight. The batches of the Redis port, a leader's log entries and a node's
// read rounds all follow this rule (docs/internals/node.md, "Pacing").
//
// Waiting for the previous batch makes the next one larger, which saves CPU, and costs up to a round trip. That is right while the thread
// is the limit, and wrong while it is idle. The pacer is therefore a token bucket that fills with the time for which the event loop is idle
// while a batch is in flight. On loopback and on a busy thread it stays empty. Over a long distance it spaces the batches evenly, whereas a
// fixed window would fill at once, and then stop for a whole round trip.
//
// On a busy thread, a batch may also wait while none is in flight, as `gathering.ts` decides.
import assert from 'node:assert/strict'
import type { Clock } from './clock.ts'
import type { CpuLoad } from './cpu-load.ts'
import { type CallCounts, GATHER_MS_MAX, Gathering, type GatheringDeps } from './gathering.ts'
import type { Timer, Timers } from './timers.ts'

/**
 * A batch takes this much idle time from the bucket for each batch that it overlaps. The interval between batches, and their number in
 * flight, thus both grow with the square root of the round trip: at 70 ms, 37 batches are 2 ms apart.
 */
export const OVERLAP_MS = 0.05
/** A batch that overlaps none takes this much, and may borrow it. Flights with less idle time than this never lead to an overlap. */
export const SHORT_FLIGHT_MS = 1
/**
 * The bucket may owe this much, so that the average flight decides. Nodes that share their cores have a long flight now and then, while a
 * peer waits for the CPU, and more batches would only slow that peer down.
 */
export const DEBT_MS_MAX = 16
/** The size of the bucket. The clients that one batch has answered send again within a few turns, and none of them should wait. */
const BUCKET_MS = 4
/** A busy thread may lack the same small amount at every retry. */
const RETRY_MS_MIN = 1
/** No batch overlaps this many others. */
export const IN_FLIGHT_MAX = 64

export interface PacerDeps extends GatheringDeps {
  readonly timers: Timers
}

/** Returns the `idleMs` of a process. One that cannot measure its load counts as always idle. */
export const idleMsOf = (clock: Clock, load?: CpuLoad): number => clock.monotonicMs() - (load?.busyMs() ?? 0)

/** Safety never depends on a pacer: it can only make a batch earlier or later. */
export class Pacer {
  readonly #deps: PacerDeps
  readonly #retry: () => void
  /** Invariant: from `-DEBT_MS_MAX` to `BUCKET_MS`. */
  #bucketMs = 0
  /** The reading of `idleMs` up to which the bucket has been filled. Null exactly while nothing is in flight. */
  #filledUpTo: number | null = null
  #timer: Timer | null = null
  readonly #gathering: Gathering

  /** `retry` is called when a batch that `allows` has refused may have become due. */
  constructor(deps: PacerDeps, retry: () => void) {
    this.#deps = deps
    this.#retry = retry
    this.#gathering = new Gathering(deps)
  }

  /** The number of calls for which the next batch waits, or 0. The caller must ask `allows` again when that many wait. */
  get awaitedCalls(): number {
    return this.#gathering.expected
  }

  /** Returns true if a batch of `calls` may be sent beside `inFlight` others. The caller also asks again whenever one of those ends. */
  allows(inFlight: number, calls: number = Infinity): boolean {
    if (this.#gathering.holds(calls)) {
      this.#timer ??= this.#deps.timers.after(GATHER_MS_MAX, this.#fire)
      return false
    }
    if (inFlight === 0) return true
    if (inFlight >= IN_FLIGHT_MAX) return false
    const costMs = inFlight * OVERLAP_MS
    if (this.#bucketMs < costMs) this.#fill()
    if (this.#bucketMs >= costMs) return true
    this.#timer ??= this.#deps.timers.after(Math.max(RETRY_MS_MIN, costMs - this.#bucketMs), this.#fire)
    return false
  }

  /** Called when a batch is sent beside `inFlight` others. */
  sent(inFlight: number, calls: number = Infinity): void {
    this.#gathering.sent(calls)
    this.#fill()
    const costMs = inFlight === 0 ? SHORT_FLIGHT_MS : inFlight * OVERLAP_MS
    this.#bucketMs = Math.max(-DEBT_MS_MAX, this.#bucketMs - costMs)
    this.#cancel()
  }

  /** Called at the end of each batch by a sender that wants to gather. It must bound the total wait of a call itself. */
  ended(counts: CallCounts): void {
    this.#gathering.ended(counts)
  }

  /** Called when nothing is in flight any more, because the idle time until the next batch says nothing about waiting. */
  drained(): void {
    if (this.#filledUpTo === null) return
    this.#fill()
    this.#filledUpTo = null
    this.#cancel()
  }

  #fill(): void {
    const idleMs = this.#deps.idleMs()
    // The reading is a difference of two clocks, so it can step back by a little.
    const moreMs = Math.max(0, idleMs - (this.#filledUpTo ?? idleMs))
    this.#bucketMs = Math.min(BUCKET_MS, this.#bucketMs + moreMs)
    this.#filledUpTo = idleMs
    assert(this.#bucketMs >= -DEBT_MS_MAX, 'the bucket is within its bounds')
  }

  #cancel(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  readonly #fire = (): void => {
    this.#timer = null
    this.#gathering.timedOut()
    this.#retry()
  }
}
