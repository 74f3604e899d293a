// Gives writes their sequence numbers, and opens the sessions for them (docs/internals/sessions.md, "Sessions").
import type { GroupId } from '@quorate/protocol'
import { BundledCall } from '../calls/bundled-call.ts'
import type { Call, Request } from '../calls/call.ts'
import { sessionUnneeded, windowBusy, windowFull } from '../calls/failures.ts'
import { leaveWindow, releaseSequence } from '../calls/leave-window.ts'
import type { Failure } from '../calls/outcome.ts'
import { isFinal } from '../calls/retry-policy.ts'
import {
  OpenSessionCall,
  type OpenSessionCallOwner,
  type SessionPool,
  SessionPools,
} from '../calls/session-pools.ts'
import type { WindowOwner } from '../calls/write-window.ts'
import type { Topology } from '../route/topology.ts'

export interface SequencerOwner extends Pick<WindowOwner<Call>, 'now' | 'admitted'> {
  readonly isClosed: boolean
  start(call: Call, now: number): void
  fail(call: Call, failure: Failure): void
}

export class Sequencer implements WindowOwner<Call>, OpenSessionCallOwner {
  readonly sessions: SessionPools = new SessionPools(this)
  readonly #owner: SequencerOwner
  readonly #topology: Topology
  /** The timeout for opening a session, in ms. */
  readonly #timeoutMs: number

  constructor(owner: SequencerOwner, topology: Topology, timeoutMs: number) {
    this.#owner = owner
    this.#topology = topology
    this.#timeoutMs = timeoutMs
  }

  get now(): number {
    return this.#owner.now
  }

  assignSequence(call: Call, group: GroupId): boolean {
    if (call instanceof BundledCall) return true
    const pool = this.sessions.of(group)
    if (pool.assignSequence(call)) return true
    if (pool.opening !== null || this.#owner.isClosed) return false
    const { now } = this
    pool.opening = new OpenSessionCall(pool, now, this.#timeoutMs, this)
    this.#owner.start(pool.opening, now)
    return false
  }

  admitted(call: Call, now: number): void {
    this.#owner.admitted(call, now)
  }

  openEnded(pool: SessionPool, failure: Failure | null): void {
    // After a final refusal, fail the waiting calls, because reopening at once would be a hot loop. They have no sequence numbers yet, so
    // none of them can take effect.
    if (failure !== null)
      for (const call of pool.window.waiting)
        if (isFinal(failure.code)) this.#owner.fail(call, failure)
        else call.lastFailure = failure
    pool.opening = null
    pool.window.startWaiting()
  }

  /** Without this, the client would retry a removed shard until the deadline, and fetch a map after each refusal. */
  stopUnneededOpens(): void {
    for (const { opening, window } of this.sessions.pools)
      if (opening !== null && window.waiting.length === 0) this.#owner.fail(opening, sessionUnneeded)
  }

  /** Returns the reason why the write still waits in the window of this group. */
  waitFailure(call: Call, group: GroupId): Failure | null {
    if (call.lastFailure?.reason === 'protected_entries') return call.lastFailure
    const { opening } = this.sessions.of(group)
    if (opening !== null) return opening.lastFailure ?? call.lastFailure
    const isAnswering = this.#topology.answeredAt(group) > call.deadlineAt - call.timeoutMs
    return isAnswering ? windowBusy() : windowFull
  }

  /** Handles a refused session or sequence number, and releases the number if that is safe. Returns false if the call failed instead. */
  resetSequence(call: Call, request: Request, failure: Failure): boolean {
    const { session, group } = request
    if (session === null) return true
    if (failure.code === 'SESSION_EXPIRED' && session.id.group === group)
      this.sessions.of(group).expire(session)
    // Ignore the refusal of an older attempt while the latest attempt is in flight.
    if (call.request !== request) return true
    if (call.openAttempts === 0) leaveWindow(call)
    else if (failure.code === 'SESSION_EXPIRED') {
      // An earlier attempt may have been executed, and the expired session can no longer confirm it. Fail, because a retry with a new
      // sequence number could execute the write twice.
      this.#owner.fail(call, failure)
      return false
    }
    return true
  }

  /**
   * Drops a write that was refused for its predecessor, if it is late by now. Under overload, the predecessor has missed its deadline, and
   * second copies of the writes behind it would miss theirs too.
   */
  dropIfLate(call: Call): void {
    const { window } = call
    if (call.openAttempts > 0 || window?.dropsIfLate(call, this.now) !== true) return
    releaseSequence(call)
    window.startWaiting()
  }
}
