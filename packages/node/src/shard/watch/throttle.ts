// Limits the fraction of a node's time spent on watchers. Sending a frame to each of a thousand connections takes many milliseconds, even
// with few changes. After each such fan-out the feeds pause, and the changes made during the pause are sent in one batch.
import type { CpuLoad, Timer, Timers } from '@quorate/runtime'
import type { NodeContext } from '../../base/context.ts'

/**
 * A node is busy if it worked for more than this fraction of the last sampling period. A period lasts at least `SAMPLE_MS`, not counting
 * time spent sending to watchers.
 */
const BUSY_FRACTION = 1 / 3
const SAMPLE_MS = 50
/** The pause after a fan-out to watchers lasts this multiple of the fan-out's duration. */
const PAUSE_FACTOR_BUSY = 32
const PAUSE_FACTOR_IDLE = 1
const PAUSE_MS_MAX = 1_000
/**
 * The shortest pause that is taken. Shorter pauses add up until they reach it, so that a small number of watchers never waits for a timer.
 */
const PAUSE_MS_MIN = 2

export interface WatchThrottleDeps extends Pick<NodeContext, 'now'> {
  readonly timers: Pick<Timers, 'after'>
  readonly effort: Pick<CpuLoad, 'busyMs'> | undefined
  readonly turn: Pick<NodeContext['turn'], 'at'>
}

export class WatchThrottle {
  readonly #deps: WatchThrottleDeps
  /** Invariant: the timer runs exactly while this set is not empty. */
  readonly #waiting = new Set<() => void>()
  #timer: Timer | null = null
  /** When the last fan-out ended (monotonic, in ms), and how much fan-out time had not yet been offset by a pause. */
  #debt = { since: -Infinity, fanOutMs: 0 }
  /** The current sample's start time, the thread's total busy time at that point, and the time spent on fan-outs since, all in ms. */
  #sample = { at: -Infinity, busyMs: 0, fanOutMs: 0 }
  #factor = PAUSE_FACTOR_IDLE

  constructor(deps: WatchThrottleDeps) {
    this.#deps = deps
  }

  /** Runs `work` at the end of this turn, or of the turn in which the pause ends. */
  soon(work: () => void): void {
    this.#waiting.add(work)
    if (this.#timer === null) this.#poll()
  }

  /** Runs a fan-out to watchers now, and extends the pause in proportion to its duration. */
  wave(send: () => void): void {
    const { now } = this.#deps
    const beganAt = now()
    const owedMs = this.#pauseLeft(beganAt) / this.#factor
    send()
    const endedAt = now()
    this.#sample.fanOutMs += endedAt - beganAt
    this.#debt = { since: endedAt, fanOutMs: owedMs + endedAt - beganAt }
  }

  /** Cancels all pending work. */
  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
    this.#waiting.clear()
  }

  /** Recomputes the pause after each sample, so that a short burst of work does not cause a long pause. */
  readonly #poll = (): void => {
    const { now, timers, turn } = this.#deps
    const leftMs = this.#pauseLeft(now())
    if (leftMs >= PAUSE_MS_MIN) {
      this.#timer = timers.after(Math.ceil(Math.min(leftMs, SAMPLE_MS)), this.#poll)
      return
    }
    // Run every waiting feed, so that a busy shard cannot starve another shard's watchers.
    for (const work of this.#waiting) turn.at('clients', work)
    this.stop()
  }

  #pauseLeft(now: number): number {
    this.#takeSample(now)
    const { since, fanOutMs } = this.#debt
    return Math.max(0, since + Math.min(PAUSE_MS_MAX, fanOutMs * this.#factor) - now)
  }

  #takeSample(now: number): void {
    const { at, busyMs: before, fanOutMs } = this.#sample
    const betweenFanOutsMs = now - at - fanOutMs
    if (betweenFanOutsMs < SAMPLE_MS) return
    const busyMs = this.#deps.effort?.busyMs() ?? 0
    const isBusy = busyMs - before - fanOutMs > BUSY_FRACTION * betweenFanOutsMs
    this.#factor = isBusy ? PAUSE_FACTOR_BUSY : PAUSE_FACTOR_IDLE
    this.#sample = { at: now, busyMs, fanOutMs: 0 }
  }
}
