// A pending lock acquisition, and the connection on which it was requested.
import type { LockAcquisitionInfo, LockOutcome } from '@quorate/protocol'
import type { Rejection } from '../../base/overloads.ts'

/** A waiter must accept an offered lock within this many ms. Otherwise the next waiter gets the lock. */
export const OFFER_TIMEOUT_MS = 1_000

/** Answers one request. */
export interface LockReply {
  /** The number of the request. */
  readonly number: number
  readonly connection: LockConnection
  readonly answer: (outcome: Exclude<LockOutcome, { type: 'refused' | 'failed' }>) => void
  /** Rejects the request in a way that makes the client retry. */
  readonly refuse: (code: Rejection) => void
  /** Rejects the request permanently. */
  readonly fail: (code: Rejection, message: string) => void
}

/** Limits the memory that waiters use. */
export interface WaiterBudget {
  take(bytes: number): boolean
  release(bytes: number): void
}

/** The approximate memory of a waiter, excluding its key. */
const WAITER_BYTES = 768

export interface Waiter {
  readonly key: Uint8Array
  readonly claim: LockAcquisitionInfo
  readonly position: number
  readonly waits: boolean
  /** Answers the waiter's latest request. */
  reply: LockReply
  isGone: boolean
  /** Takes the waiter out of its queue, without an answer. */
  readonly leave: () => void
}

/** One client's connection, as all queues of this node see it. */
export class LockConnection {
  readonly #budget: WaiterBudget
  readonly #waiters = new Set<Waiter>()
  /** When the oldest unanswered `turn` notification was sent to the client, in monotonic ms; null if there is none. */
  #notifiedAt: number | null = null

  constructor(budget: WaiterBudget) {
    this.#budget = budget
  }

  get waiters(): ReadonlySet<Waiter> {
    return this.#waiters
  }

  get isNotified(): boolean {
    return this.#notifiedAt !== null
  }

  /** Returns false if there is no room for another waiter. */
  add(waiter: Waiter): boolean {
    if (!this.#budget.take(WAITER_BYTES + waiter.key.length)) return false
    this.#waiters.add(waiter)
    return true
  }

  delete(waiter: Waiter): void {
    if (this.#waiters.delete(waiter)) this.#budget.release(WAITER_BYTES + waiter.key.length)
  }

  markActive(): void {
    this.#notifiedAt = null
  }

  /** Notifies one of this client's waiters that it should repeat its request. */
  notifyTurn(waiter: Waiter, now: number): void {
    this.#notifiedAt ??= now
    waiter.reply.answer({ type: 'turn' })
  }

  /** Returns true if the client has not reacted to a notification in time, because it is stalled or partitioned. */
  isUnresponsive(now: number): boolean {
    return this.#notifiedAt !== null && now >= this.#notifiedAt + OFFER_TIMEOUT_MS
  }
}
