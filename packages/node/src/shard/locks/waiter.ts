// A pending lock acquisition, and the connection on which it was requested.
import type { LockAcquisitionInfo, LockOutcome } from '@quorate/protocol'
import type { Rejection } from '../../base/overloads.ts'

/** A waiter must accept an offered lock within this time, by repeating its request. Otherwise the next waiter gets the lock. */
export const OFFER_TIMEOUT_MS = 1_000

/** Callbacks that answer one lock request. */
export interface LockReply {
  /** The request's sequence number. */
  readonly number: number
  readonly connection: LockConnection
  readonly answer: (outcome: Exclude<LockOutcome, { type: 'refused' | 'failed' }>) => void
  /** Refuses the request. The client retries. */
  readonly refuse: (code: Rejection) => void
  /** Fails the request. The client does not retry. */
  readonly fail: (code: Rejection, message: string) => void
}

/** Limits the number and memory use of waiters. */
export interface WaiterBudget {
  take(bytes: number): boolean
  release(bytes: number): void
}

/** Approximate memory used by a waiter, excluding its key. */
const WAITER_BYTES = 768

export interface LockWaiter {
  readonly key: Uint8Array
  readonly claim: LockAcquisitionInfo
  readonly position: number
  readonly waits: boolean
  /** Answers the most recent request for this acquisition. */
  reply: LockReply
  isGone: boolean
  /** Removes the waiter from its queue without answering it. */
  readonly leave: () => void
}

/** One client connection, shared by all lock wait queues on this node. */
export class LockConnection {
  readonly #budget: WaiterBudget
  readonly #waiters = new Set<LockWaiter>()
  /** Monotonic time in ms of the oldest `turn` notification that the client has not responded to, or null if there is none. */
  #notifiedAt: number | null = null

  constructor(budget: WaiterBudget) {
    this.#budget = budget
  }

  get waiters(): ReadonlySet<LockWaiter> {
    return this.#waiters
  }

  get isNotified(): boolean {
    return this.#notifiedAt !== null
  }

  /** Returns false if the waiter budget is exhausted. */
  add(waiter: LockWaiter): boolean {
    if (!this.#budget.take(WAITER_BYTES + waiter.key.length)) return false
    this.#waiters.add(waiter)
    return true
  }

  delete(waiter: LockWaiter): void {
    if (this.#waiters.delete(waiter)) this.#budget.release(WAITER_BYTES + waiter.key.length)
  }

  markActive(): void {
    this.#notifiedAt = null
  }

  /** Prompts one of this client's waiters to repeat its request. */
  notifyTurn(waiter: LockWaiter, now: number): void {
    this.#notifiedAt ??= now
    waiter.reply.answer({ type: 'turn' })
  }

  /** Returns true if the client has not responded to a `turn` notification in time, because it is stalled or disconnected. */
  isUnresponsive(now: number): boolean {
    return this.#notifiedAt !== null && now >= this.#notifiedAt + OFFER_TIMEOUT_MS
  }
}
