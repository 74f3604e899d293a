// The time in which a claim holds its lock: renews the lock, and aborts the holder's signal before anybody else can get it.
import { type LockRequestBody, QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { LOCK_RENEWALS, LOCK_SILENCE_MS } from '../limits.ts'
import type { SendTime } from '../near/near-lease.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { checkedSignal } from './checked-signal.ts'
import {
  type LockRequestOwner,
  LockRequester,
  type LockRequesterDeps,
  type LockResult,
} from './lock-requester.ts'
import type { RenewalScheduler } from './renewal-scheduler.ts'
import { ageOf, validityMsOf } from './validity.ts'

/** A renewal goes to another node after this part of the trusted time, so that a few attempts fit. */
const ATTEMPT_TIMEOUT_FRACTION = 1 / 6

export interface HeldLockDeps extends LockRequesterDeps {
  readonly renewals: RenewalScheduler
}

export interface Granted {
  readonly key: Uint8Array
  readonly ttl: number
  readonly token: number
  /** The question that the leader answered with the grant. */
  readonly sent: SendTime
}

export class HeldLock implements LockRequestOwner {
  readonly key: Uint8Array
  readonly token: number
  readonly signal: AbortSignal
  readonly attemptTimeoutMs: number
  /** Resolves when the lock is not renewed any more. */
  readonly ended: Promise<void>
  readonly #deps: HeldLockDeps
  readonly #controller = new AbortController()
  readonly #requester: LockRequester
  readonly #validityMs: number
  readonly #stopRenewing: () => void
  /** The newest question that a leader has confirmed. The time counts from its sending, as the answer may have travelled for any time. */
  #confirmed: SendTime
  #timer: Timer | null = null
  /** The caller's signal. It may be the signal of another lock, which a look aborts before any timer does. */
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
    this.signal = checkedSignal(this.#controller, () => {
      this.#check()
      this.#checkOuter()
    })
    this.attemptTimeoutMs = Math.min(LOCK_SILENCE_MS, this.#validityMs * ATTEMPT_TIMEOUT_FRACTION)
    this.#requester = new LockRequester(deps, this)
    this.#stopRenewing = deps.renewals.add(this.#validityMs / LOCK_RENEWALS, () => {
      this.#check()
      if (!this.#isOver && !this.#requester.isPending) this.#requester.send()
    })
    this.#armExpiryTimer()
    this.#renewIfLate()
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

  /** Aborts the signal when `outer` is aborted, and keeps the lock while the holder stops its work. Returns the function that undoes this. */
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
    this.#loss = new QuorateError('LOCK_LOST', 'unknown', `the lock is lost: ${why}`)
    this.#end(this.#loss)
  }

  /** Ends the tenure, before the lock is given back. */
  release(): void {
    this.#check()
    if (!this.#isOver) this.#end(new QuorateError('ABORTED', 'not-done', 'the lock was released'))
  }

  #end(reason: QuorateError): void {
    this.#isOver = true
    this.#timer?.cancel()
    this.#stopRenewing()
    this.#requester.stop()
    this.#resolveEnded()
    this.#controller.abort(reason)
  }

  /** A slow answer has used up much of its time, and the next regular renewal may be almost a whole interval away. */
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
