// A single acquisition of a lock, from waiting for it to holding and releasing it (docs/internals/locks.md).
import { type LockRequestBody, QuorateError } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { LockSettings } from '../api/lock.ts'
import { clientClosed, explain, REPLACED_HINT, timedOut } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import type { PendingWork } from '../calls/pending-work.ts'
import { ATTEMPTS_PER_DEADLINE, LOCK_SILENCE_MS } from '../limits.ts'
import type { SendTime } from '../near/near-lease.ts'
import { onAbort } from '../time/abort-listeners.ts'
import { type LockRequestOwner, LockRequester, type LockResult } from './lock-requester.ts'
import { HeldLock, type HeldLockDeps } from './held-lock.ts'
import { ageOf, validityMsOf } from './validity.ts'

const ID_BYTES = 16
/**
 * The acquisition fails after the lock has been granted this many times with too little validity left. Otherwise the client would keep
 * holding a lock that it can never use.
 */
const LATE_GRANTS_MAX = 5

const heldByAnother: Failure = { code: 'LOCK_HELD', message: 'the lock is held by another caller' }
export const waitAborted: Failure = { code: 'ABORTED', message: 'the wait for the lock was aborted' }

export interface LockAcquisitionDeps extends HeldLockDeps {
  readonly work: PendingWork
  /** The client's `timeout`. It bounds a release, and an acquisition with `timeout: 0`. */
  readonly timeoutMs: number
  /** The active acquisitions, which `close` has to end or wait for. */
  readonly acquisitions: Set<LockAcquisition>
  /** True once no more lock requests may be sent. */
  readonly isClosed: boolean
}

export class LockAcquisition implements LockRequestOwner {
  readonly key: Uint8Array
  /** Rejects with a `QuorateError`, `not-done`. */
  readonly granted: Promise<HeldLock>
  readonly #deps: LockAcquisitionDeps
  readonly #settings: LockSettings
  /** Whether a function runs under the lock, and releases it when it ends. */
  readonly #hasWork: boolean
  readonly #id: string
  readonly #requester: LockRequester
  readonly #deadline: Timer | null
  readonly #stopListening: (() => void) | null
  #resolve: (heldLock: HeldLock) => void = () => {}
  #reject: (error: QuorateError) => void = () => {}
  /** The position in the wait queue; 0 until a leader has assigned one. */
  #place = 0
  #lateGrants = 0
  #heldLock: HeldLock | null = null
  #released: Promise<void> | null = null
  #abandonRelease = (): void => {}

  constructor(deps: LockAcquisitionDeps, key: Uint8Array, settings: LockSettings, hasWork: boolean) {
    const { timers, random } = deps.runtime
    const { timeout, signal } = settings
    this.#deps = deps
    this.key = key
    this.#settings = settings
    this.#hasWork = hasWork
    this.#id = Buffer.from(random.bytes(ID_BYTES)).toString('hex')
    this.granted = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    this.#requester = new LockRequester(deps, this)
    this.#deadline =
      timeout === Infinity ? null : timers.after(timeout || deps.timeoutMs, () => this.#timeOut())
    this.#stopListening =
      signal === undefined
        ? null
        : onAbort(signal, () => this.#giveUp({ ...waitAborted, cause: signal.reason }))
    deps.acquisitions.add(this)
    this.#requester.send()
  }

  /**
   * A queued waiter uses a short timeout, because it must find a new leader before that leader hands the lock on. The first request is less
   * urgent, and retries would only add load to a busy node.
   */
  get attemptTimeoutMs(): number {
    return this.#place > 0 ? LOCK_SILENCE_MS : this.#deps.timeoutMs / ATTEMPTS_PER_DEADLINE
  }

  /** Whether the lock had another holder when the leader got the request. */
  get wasQueued(): boolean {
    return this.#place > 0
  }

  buildRequest(): LockRequestBody {
    const { ttl, holder, timeout } = this.#settings
    return { type: 'acquire', id: this.#id, ttl, holder, place: this.#place, waits: timeout > 0 }
  }

  answered(verdict: LockResult, sent: SendTime): void {
    if (verdict.type === 'queued') this.#place = verdict.place
    else if (verdict.type === 'held') this.#confirmed(verdict.token, sent)
    else if (verdict.type === 'failed') this.#giveUp(verdict)
    else {
      // The leader confirmed that this acquisition neither holds the lock nor is queued, so there is nothing to release.
      this.#released = Promise.resolve()
      this.#deps.acquisitions.delete(this)
      this.#giveUp(heldByAnother)
    }
  }

  /** Releases the lock, or withdraws from the wait queue. Resolves when the leader confirms, or after the client's `timeout`. */
  release(): Promise<void> {
    this.#heldLock?.release()
    if (this.#deps.isClosed) return this.#released ?? Promise.resolve()
    return (this.#released ??= this.#deps.work.track(this.#sendRelease()))
  }

  #sendRelease(): Promise<void> {
    return new Promise((resolve) => {
      const { runtime, acquisitions, timeoutMs } = this.#deps
      const end = (): void => {
        timer.cancel()
        requester.stop()
        acquisitions.delete(this)
        resolve()
      }
      const buildRequest = (): LockRequestBody => ({ type: 'release', id: this.#id })
      const requester = new LockRequester(this.#deps, {
        key: this.key,
        attemptTimeoutMs: this.attemptTimeoutMs,
        buildRequest,
        answered: end,
      })
      const timer = runtime.timers.after(timeoutMs, end)
      this.#abandonRelease = end
      acquisitions.add(this)
      requester.send()
    })
  }

  /** Ends the wait, or aborts the holder's signal. Releases the lock, unless a function still runs under it. */
  beginClosing(): void {
    if (this.#heldLock === null) return this.#giveUp(clientClosed)
    this.#heldLock.announceLoss(clientClosed.message)
    if (!this.#hasWork) void this.release()
  }

  /** Resolves when a release that has begun has ended. The lock of a function that still runs is left to expire. */
  close(): Promise<void> {
    this.#heldLock?.lose(clientClosed.message)
    return this.#released ?? Promise.resolve()
  }

  /**
   * Ends the wait or aborts the holder's signal, because the new cluster does not know this acquisition and may grant the lock at any time.
   */
  clusterReplaced(failure: Failure): void {
    if (this.#heldLock === null) this.#giveUp(failure)
    else this.#heldLock.lose(failure.message)
  }

  /** Stops retrying the release, and lets the lock expire. */
  abandon(): void {
    this.#abandonRelease()
  }

  #confirmed(token: number, sent: SendTime): void {
    const { ttl } = this.#settings
    // Hand over the lock only if enough validity remains for the first renewal. Otherwise repeat the request, which also renews the lock.
    if (ageOf(sent, this.#deps.runtime.clock) > validityMsOf(ttl) / 2) {
      this.#lateGrants += 1
      if (this.#lateGrants < LATE_GRANTS_MAX) return this.#requester.send()
      return this.#giveUp({
        code: 'TIMEOUT',
        message: `the cluster answers too slowly for a lock with a ttl of ${ttl} ms`,
      })
    }
    this.#stopWaiting()
    this.#heldLock = new HeldLock(this.#deps, { key: this.key, ttl, token, sent })
    // A lost lock is not released until the program calls `release`, because the program may need the time until expiry to stop its work.
    void this.#heldLock.ended.then(() => this.#released === null && this.#deps.acquisitions.delete(this))
    this.#resolve(this.#heldLock)
  }

  #timeOut(): void {
    const { lastFailure } = this.#requester
    this.#giveUp(
      this.#place > 0 && lastFailure === null ? heldByAnother : explain(timedOut, lastFailure, 'not-done'),
    )
  }

  /** Rejects `granted`. Also sends a release, in case a grant is already in flight. */
  #giveUp({ code, message, cause }: Failure): void {
    this.#stopWaiting()
    const hint = code === 'WRONG_CLUSTER' ? REPLACED_HINT : undefined
    this.#reject(
      new QuorateError(code, 'not-done', message, { hint, ...(cause === undefined ? {} : { cause }) }),
    )
    void this.release()
  }

  #stopWaiting(): void {
    this.#requester.stop()
    this.#deadline?.cancel()
    this.#stopListening?.()
  }
}
