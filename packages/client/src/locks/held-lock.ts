// A lock that this client holds. Renews the lock, and aborts the holder's signal before another client can acquire it.
import { type LockRequestBody, QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { LOCK_RENEWALS, LOCK_SILENCE_MS } from '../limits.ts'
import type { SendTime } from '../near/near-lease.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { checkOnAccess } from './checked-signal.ts'
import {
  type LockRequestOwner,
  LockRequester,
  type LockRequesterDeps,
  type LockResult,
} from './lock-requester.ts'
import type { RenewalScheduler } from './renewal-scheduler.ts'
import { ageOf, validityMsOf } from './validity.ts'

/** A renewal is retried at another node after this fraction of the validity period, so that several attempts fit. */
const ATTEMPT_TIMEOUT_FRACTION = 1 / 6

export interface HeldLockDeps extends LockRequesterDeps {
  readonly renewals: RenewalScheduler
}

export interface Granted {
  readonly key: Uint8Array
  readonly ttl: number
  readonly token: number
  /** The send time of the request that the leader granted. */
  readonly sent: SendTime
}

export class HeldLock implements LockRequestOwner {
  readonly key: Uint8Array
  readonly token: number
  readonly attemptTimeoutMs: number
  /** Resolves when the lock is not renewed any more. */
  readonly ended: Promise<void>
  readonly #deps: HeldLockDeps
  readonly #requester: LockRequester
  readonly #validityMs: number
  readonly #stopRenewing: () => void
  /**
   * The send time of the latest request that a leader confirmed. Validity is measured from sending, because the response may be delayed
   * arbitrarily.
   */
  #confirmed: SendTime
  /** Null until it is needed, because a signal and its abort reason cost more than the rest of a short lock. */
  #createdController: AbortController | null = null
  #timer: Timer | null = null
  /** The caller's signal. It is polled, because it may be another lock's signal, which can abort on access before any timer fires. */
  #outer: AbortSignal | null = null
  #isOver = false
  #loss: QuorateError | null = null
  #resolveEnded = (): void => {}

  constructor(deps: HeldLockDeps, { key, ttl, token, sent }: Granted) {
    this.#deps = deps
    this.key = key
    this.token = token
    this.#confirmed = sent
    this.#validityMs = validityMsOf(ttl)
    this.ended = new Promise((resolve) => (this.#resolveEnded = resolve))
    this.attemptTimeoutMs = Math.min(LOCK_SILENCE_MS, this.#validityMs * ATTEMPT_TIMEOUT_FRACTION)
    this.#requester = new LockRequester(deps, this)
    this.#stopRenewing = deps.renewals.add(this.#validityMs / LOCK_RENEWALS, () => {
      this.#check()
      if (!this.#isOver && !this.#requester.isPending) this.#requester.send()
    })
    this.#armExpiryTimer()
    this.#renewIfLate()
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** Why the lock was lost; null while it is held, and if it was released in time. */
  get loss(): QuorateError | null {
    this.#check()
    return this.#loss
  }

  buildRequest(): LockRequestBody {
    return { type: 'renew', token: this.token }
  }

  answered(verdict: LockResult, sent: SendTime): void {
    if (verdict.type === 'held') {
      this.#confirmed = sent
      this.#renewIfLate()
    } else
      this.lose(
        verdict.type === 'failed' ? verdict.message : 'it has expired, or its key was deleted or overwritten',
      )
  }

  /**
   * Propagates an abort of `outer` to this lock's signal, but keeps the lock while the holder winds down. Returns a function that stops the
   * propagation.
   */
  follow(outer: AbortSignal): () => void {
    this.#outer = outer
    const stopListening = onAbort(outer, () => this.#checkOuter())
    return () => {
      this.#outer = null
      stopListening()
    }
  }

  lose(why: string): void {
    if (this.#isOver) return
    this.#loss ??= lockLost(why)
    this.#end()
  }

  /** Tells the holder that the lock is lost, but goes on renewing it, so that no other holder begins while this one winds down. */
  announceLoss(why: string): void {
    if (this.#isOver) return
    this.#loss ??= lockLost(why)
    this.#controller.abort(this.#loss)
  }

  /** Stops renewing and aborts the signal. Called before the release request is sent. */
  release(): void {
    this.#check()
    if (!this.#isOver) this.#end()
  }

  #end(): void {
    this.#isOver = true
    this.#timer?.cancel()
    this.#stopRenewing()
    this.#requester.stop()
    this.#resolveEnded()
    this.#createdController?.abort(this.#endReason())
  }

  #endReason(): QuorateError {
    return this.#loss ?? new QuorateError('ABORTED', 'not-done', 'the lock was released')
  }

  get #controller(): AbortController {
    if (this.#createdController !== null) return this.#createdController
    const controller = (this.#createdController = new AbortController())
    if (this.#isOver) controller.abort(this.#endReason())
    checkOnAccess(controller.signal, () => {
      this.#check()
      this.#checkOuter()
    })
    return controller
  }

  /**
   * Renews immediately if a slow response has used up much of the validity period, because the next scheduled renewal may be almost a full
   * interval away.
   */
  #renewIfLate(): void {
    if (this.#validityMs - this.#remainingMs > this.#validityMs / LOCK_RENEWALS / 2) this.#requester.send()
  }

  get #remainingMs(): number {
    return this.#validityMs - ageOf(this.#confirmed, this.#deps.runtime.clock)
  }

  #check(): void {
    if (this.#isOver || this.#remainingMs > 0) return
    const why = this.#requester.lastFailure?.message ?? 'this process or the cluster stalled'
    this.lose(`no renewal was confirmed for ${Math.round(this.#validityMs)} ms (${why})`)
  }

  #checkOuter(): void {
    if (this.#outer?.aborted === true) this.#controller.abort(this.#outer.reason)
  }

  #armExpiryTimer(): void {
    this.#timer = this.#deps.runtime.timers.after(Math.max(1, this.#remainingMs), () => {
      this.#check()
      if (!this.#isOver) this.#armExpiryTimer()
    })
  }
}

const lockLost = (why: string): QuorateError =>
  new QuorateError('LOCK_LOST', 'unknown', `the lock is lost: ${why}`)
