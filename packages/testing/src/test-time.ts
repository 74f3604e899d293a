// Advances the time of a node and its clients, without breaking their locks, watches and near caches.
//
// The clocks show real time plus an offset, so neither node nor client has a test mode. A plain jump would look like a paused process, and
// end every lock. If a client has timers, the clocks therefore step through them for a minute, and then only the log clock moves. As a
// result, a test cannot check the last millisecond of an entry, and one call does not reach a timeout of more than a minute.
import { limits } from '@quorate/protocol'
import { type Clock, SkippableTime, type Timers } from '@quorate/runtime'

/** The longest step while a client waits for something. The node ticks once in each step, and must not seem silent to that client. */
const STEP_MS = 250
/** A busy client is stepped through this much time, which is enough for each operation in flight to reach its deadline. */
const STEPPED_MS_MAX = limits.operationTimeoutMsMax + STEP_MS
/**
 * Passes after a jump of the log clock, so that near caches and the expiry sweeper learn the new time. The sweeper checks that clock only
 * every 10 s, and a watch would wait so long for an expiry.
 */
const AFTER_JUMP_MS = 11_000

interface TimeSource {
  readonly clock: Clock
  readonly timers: Timers
}

export class TestTime {
  readonly #time = new SkippableTime()
  /** An idle client has no timers, so only a client that waits for something keeps the process alive. */
  readonly client: TimeSource = { clock: this.#time.clock, timers: this.#time.foreground }
  readonly node: TimeSource = {
    clock: {
      monotonicMs: () => this.#time.clock.monotonicMs(),
      wallMs: () => this.#time.clock.wallMs() + this.#nodeAheadMs,
    },
    timers: this.#time.background,
  }
  /** How far the node's wall clock, and with it the log clock, is ahead of the clients. Never decreases. */
  #nodeAheadMs = 0
  #advancing: Promise<void> = Promise.resolve()

  /** Moves the log clock by at least `ms`. Concurrent calls run one after the other, so that their times add up. */
  advance(ms: number): Promise<void> {
    this.#advancing = this.#advancing.then(() => this.#advance(ms))
    return this.#advancing
  }

  async #advance(ms: number): Promise<void> {
    await this.#time.settle()
    const remainingMs = await this.#step(ms)
    if (remainingMs === 0) return
    // A client still renews a lock or watches, and stepping through days would take minutes. Entries expire by the log clock, but locks and
    // connections by the monotonic clock, so only the log clock jumps.
    // A stall of the process can have put the log clock ahead of the wall clock, by up to the tolerated skew. The jump must cover that too.
    if (remainingMs > AFTER_JUMP_MS) this.#nodeAheadMs += remainingMs - AFTER_JUMP_MS + limits.clockSkewMs
    await this.#step(Math.min(remainingMs, AFTER_JUMP_MS))
  }

  /** Moves all clocks, and stops at each timer of a client. Returns the ms that remain if a client is still busy after `STEPPED_MS_MAX`. */
  async #step(ms: number): Promise<number> {
    const { clock } = this.#time
    const startedAt = clock.monotonicMs()
    for (let passedMs = 0; passedMs < ms; passedMs = clock.monotonicMs() - startedAt) {
      const remainingMs = Math.ceil(ms - passedMs)
      const untilTimerMs = Math.ceil(this.#time.untilForegroundMs())
      if (untilTimerMs === Infinity) await this.#time.skip(remainingMs)
      else if (passedMs >= STEPPED_MS_MAX) return remainingMs
      else await this.#time.skip(Math.min(remainingMs, untilTimerMs, STEP_MS))
    }
    return 0
  }
}
