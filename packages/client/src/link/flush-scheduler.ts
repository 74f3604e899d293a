// Decides when a link sends its queued calls: normally at the end of the event loop turn.
//
// If the connection has not been read for a long time, the flush waits one more turn to read first. The node may have closed the
// connection, and calls written to it would have an unknown outcome. The flush never waits twice in a row, or a process whose turns are
// all long would never send anything.
import assert from 'node:assert/strict'
import type { Deadlines } from '../calls/deadlines.ts'
import { UNREAD_MS_MAX } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { STALL_THRESHOLD_MS } from '../time/stall-tolerant-timers.ts'

export interface FlushOwner {
  /** Fails the queued calls that were aborted while they waited. */
  dropAborted(): void
  /** The queued calls are due. `now` is the monotonic time in ms. */
  flushDue(now: number): void
}

export class FlushScheduler {
  /** When this process last had a chance to read from the connection, in monotonic ms. */
  readAt: number = Number.NEGATIVE_INFINITY
  readonly #runtime: ClientRuntime
  readonly #deadlines: Deadlines
  readonly #owner: FlushOwner
  /**
   * Invariant: one callback is scheduled unless the phase is `idle`, and the deadlines are held exactly while it is `deferred`. The
   * callback cannot be cancelled, so the phase outlasts any change of the link's state.
   */
  #phase: 'idle' | 'armed' | 'deferred' = 'idle'
  /** When the pending flush was scheduled, in monotonic ms. */
  #armedAt = 0

  constructor(runtime: ClientRuntime, deadlines: Deadlines, owner: FlushOwner) {
    this.#runtime = runtime
    this.#deadlines = deadlines
    this.#owner = owner
  }

  /** Whether a flush is scheduled for the end of this turn, and has not had to wait. */
  get isArmed(): boolean {
    return this.#phase === 'armed'
  }

  arm(now: number): void {
    if (this.#phase !== 'idle') return
    this.#phase = 'armed'
    this.#armedAt = now
    this.#runtime.timers.endOfTurn(this.#endOfTurn)
  }

  /**
   * Whether the event loop has stalled long enough that the connection must be read before flushing. The threshold is higher for a stall
   * after the call was queued: busy programs often compute at that point, and an extra turn would double the call's latency.
   */
  isUnread(now: number): boolean {
    return this.#armedAt - this.readAt >= STALL_THRESHOLD_MS || now - this.readAt >= UNREAD_MS_MAX
  }

  readonly #endOfTurn = (): void => {
    assert(this.#phase !== 'idle', 'a flush ran that was not scheduled')
    const { clock, timers } = this.#runtime
    const now = clock.monotonicMs()
    if (this.#phase === 'deferred') {
      this.#deadlines.released()
      this.#owner.dropAborted()
    }
    this.#phase = this.#phase === 'armed' && this.isUnread(now) ? 'deferred' : 'idle'
    this.readAt = now
    if (this.#phase === 'idle') return this.#owner.flushDue(now)
    this.#deadlines.held()
    timers.endOfTurn(this.#endOfTurn)
  }
}
