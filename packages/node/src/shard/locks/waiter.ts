// A claim that waits for a lock, and the connection over which it was made.
import type { LockAcquisitionInfo, LockOutcome } from '@quorate/protocol'
import type { Rejection } from '../../base/overloads.ts'

/** A waiter whose turn has come must ask for the lock within this time, ms. Otherwise the next waiter gets the lock. */
export const OFFER_TIMEOUT_MS = 1_000

/** Answers one question. */
export interface LockReply {
  /** The number of the question. */
  readonly number: number
  readonly connection: LockConnection
  readonly answer: (outcome: Exclude<LockOutcome, { type: 'refused' | 'failed' }>) => void
  /** The client asks again. */
  readonly refuse: (code: Rejection) => void
  /** The client gives up. */
  readonly fail: (code: Rejection, message: string) => void
}

/** Bounds what waits. */
export interface WaiterBudget {
  take(bytes: number): boolean
  release(bytes: number): void
}

/** About what a waiter takes in memory beside its key, bytes. */
const WAITER_BYTES = 768

export interface Waiter {
  readonly key: Uint8Array
  readonly claim: LockAcquisitionInfo
  readonly position: number
  readonly waits: boolean
  /** Belongs to the newest question of the claim. */
  reply: LockReply
  isGone: boolean
  /** Takes the waiter out of its queue, without an answer. */
  readonly leave: () => void
}

/** One client's connection, as all queues of this node see it. */
export class LockConnection {
  readonly #budget: WaiterBudget
  readonly #waiters = new Set<Waiter>()
  /** When the client was first told to ask again since it was last heard, monotonic ms; null if it was not. */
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

  /** Tells one of this client's waiters to ask again. */
  notifyTurn(waiter: Waiter, now: number): void {
    this.#notifiedAt ??= now
    waiter.reply.answer({ type: 'turn' })
  }

  /** Returns true if the client has let a call pass: its program stands still, or is cut off. */
  isUnresponsive(now: number): boolean {
    return this.#notifiedAt !== null && now >= this.#notifiedAt + OFFER_TIMEOUT_MS
  }
}
