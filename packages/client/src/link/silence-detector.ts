// Notices that a node owes this client a frame for longer than usual (docs/internals/sessions.md, "A silent leader").
//
// A silence proves nothing, so it only starts a search for the leader, and later a second connection. The detector reads no clock and sets
// no timer for a request: one timer checks the link five times a second while it is in use.
//
// The link pauses after `SILENCE_MS_MAX` and a round trip. Half a second suffices if a call has heard nothing for a third of its timeout,
// or if the renewal of a lock has timed out. Any other lock request may wait for a slow sync, so it first pings the node. Parts of a frame
// count as contact.
import { limits } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import {
  KEEPALIVE_OVERDUE_MS,
  LEADER_PROBE_MS,
  OVERDUE_MS_MIN,
  OVERDUE_ROUND_TRIPS,
  SILENCE_MS_MAX,
} from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'

/** The weight of a new sample in the moving average of round trips. It is high, so that a few calls correct a slow handshake. */
const SMOOTHING = 1 / 2
/** A handshake takes at least this many round trips, so its duration gives the first estimate. */
const HANDSHAKE_ROUND_TRIPS = 2

export interface SilenceOwner {
  /** Whether requests are unanswered. A running node then sends keepalives. */
  hasPendingRequests(): boolean
  /** Whether watch streams are open. A running node then reports its progress. */
  hasWatches(): boolean
  /** Called at each check once the silence has lasted so long that the connection may be dead. */
  unresponsive(): void
  /** Called repeatedly while a frame is overdue. Returns false if nothing waits for the node. */
  silent(silentMs: number): boolean
}

export class SilenceDetector {
  /** The moving average of the time from a request to the node's next frame, in ms. */
  roundTripMs: number
  readonly #runtime: ClientRuntime
  readonly #owner: SilenceOwner
  /** The send time of the first request since the node's last frame that should be answered at once, in monotonic ms; else Infinity. */
  #askedAt: number
  /** When the node's last bytes arrived, or when the first request after an idle time was sent, in monotonic ms. */
  #quietSince: number
  /** When the node's last bytes arrived, if watches were open then; else Infinity. A later request does not restart their silence. */
  #watchedAt: number = Number.POSITIVE_INFINITY
  #hasSentSinceFrame = true
  #isOpening = true
  /** From when a shorter silence suffices, because a caller has run short of time since the node's last bytes; else Infinity. */
  #suspectedAt = Number.POSITIVE_INFINITY
  /** Invariant: it is due within `OVERDUE_MS_MIN` unless the node is silent already, so a new request never has to move it. */
  #timer: Timer | null = null
  #isStopped = false

  /** Begins to wait for the handshake. `roundTripMs` is that of another link, or 0. */
  constructor(runtime: ClientRuntime, roundTripMs: number, owner: SilenceOwner) {
    this.#runtime = runtime
    this.#owner = owner
    this.roundTripMs = roundTripMs
    this.#askedAt = this.#quietSince = runtime.clock.monotonicMs()
    this.#arm(OVERDUE_MS_MIN)
  }

  /** Records a request before it counts as pending. `mayBlock` is true if the node may hold it on purpose, so that only a keepalive is due. */
  sent(now: number, mayBlock: boolean): void {
    if (!mayBlock && now < this.#askedAt) this.#askedAt = now
    if (!this.#hasSentSinceFrame && !this.#owner.hasPendingRequests()) this.#quietSince = now
    this.#hasSentSinceFrame = true
    if (this.#timer === null) this.#arm(this.#overdueAt() <= now ? 0 : OVERDUE_MS_MIN)
  }

  received(now: number): void {
    const waitedMs = now - this.#askedAt
    if (this.#isOpening) this.roundTripMs = Math.min(waitedMs / HANDSHAKE_ROUND_TRIPS, KEEPALIVE_OVERDUE_MS)
    else if (waitedMs >= 0) this.roundTripMs += SMOOTHING * (this.#limited(waitedMs) - this.roundTripMs)
    this.#isOpening = this.#hasSentSinceFrame = false
    this.#askedAt = this.#suspectedAt = Number.POSITIVE_INFINITY
    this.#quietSince = now
    this.#watchedAt = this.#owner.hasWatches() ? now : Number.POSITIVE_INFINITY
  }

  /** Whether the node owes a frame, and even its keepalive is overdue. */
  isSilent(now: number): boolean {
    return this.#overdueAt() <= now && this.#silentUntil(KEEPALIVE_OVERDUE_MS) <= now
  }

  /**
   * Shortens the silence after which the link counts as unresponsive. Without a caller that is short of time, every client of a node would
   * dial again after each pause of half a second. With `hasPinged`, the node first gets the time to answer that ping.
   */
  suspect(hasPinged: boolean = false): void {
    const now = this.#runtime.clock.monotonicMs()
    this.#suspectedAt = Math.min(this.#suspectedAt, hasPinged ? now + this.#overdueAfterMs() : now)
    if (this.#suspectedAt <= now && this.isSilent(now)) this.#owner.unresponsive()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** Limits a sample, because one long stall of either process would otherwise delay the detection of the next silence by seconds. */
  #limited(waitedMs: number): number {
    return Math.min(waitedMs, this.#overdueAfterMs())
  }

  #overdueAfterMs(): number {
    const roundTrips = OVERDUE_ROUND_TRIPS * (this.#isOpening ? HANDSHAKE_ROUND_TRIPS : 1)
    return Math.max(OVERDUE_MS_MIN, roundTrips * this.roundTripMs)
  }

  #overdueAt(): number {
    const answerAt = this.#askedAt + this.#overdueAfterMs()
    return Math.min(answerAt, this.#quietSince + this.#allowedSilenceMs() + this.roundTripMs)
  }

  /** Watches allow for one missing report, or all clients that watch a node would probe after each of its short pauses. */
  #allowedSilenceMs(): number {
    if (this.#owner.hasPendingRequests()) return KEEPALIVE_OVERDUE_MS
    return this.#owner.hasWatches() ? 2 * limits.watchProgressMs : Number.POSITIVE_INFINITY
  }

  #silentUntil(silenceMs: number): number {
    const watchedUntil = this.#owner.hasWatches()
      ? this.#watchedAt + SILENCE_MS_MAX
      : Number.POSITIVE_INFINITY
    return Math.min(this.#quietSince + silenceMs, watchedUntil) + this.roundTripMs
  }

  #arm(delayMs: number): void {
    if (this.#isStopped) return
    this.#timer = this.#runtime.timers.after(Math.ceil(delayMs), this.#check)
    this.#timer.keepAlive?.(false)
  }

  readonly #check = (): void => {
    const now = this.#runtime.clock.monotonicMs()
    const leftMs = this.#overdueAt() - now
    if (leftMs === Number.POSITIVE_INFINITY) this.#timer = null
    else if (leftMs > 0) this.#arm(Math.min(leftMs, OVERDUE_MS_MIN))
    else this.#checkSilence(now)
  }

  #checkSilence(now: number): void {
    const suspectedAt = Math.max(this.#suspectedAt, this.#silentUntil(KEEPALIVE_OVERDUE_MS))
    const leftMs = Math.min(suspectedAt, this.#silentUntil(SILENCE_MS_MAX)) - now
    const isAwaited = this.#owner.silent(now - this.#quietSince) || this.#isOpening
    if (leftMs <= 0) this.#owner.unresponsive()
    // The jitter keeps the clients of one leader from asking together.
    const probeMs = LEADER_PROBE_MS * (1 + this.#runtime.random.next())
    if (leftMs > 0) this.#arm(Math.min(leftMs, probeMs))
    // A call that has left the link may take up its attempt again, without a new request.
    else if (isAwaited || this.#owner.hasPendingRequests()) this.#arm(probeMs)
    else this.#timer = null
  }
}
