// Invalidations, with which a leader makes a near cache drop a key, and the timer that expires unconfirmed invalidations.
//
// The leader invalidates a key twice: once when the command arrives, so that the invalidation travels while the disks sync, and again
// when it is applied. It invalidates an expired key before any answer about it. Renewals after an invalidation was sent do not extend the
// wait for it.
import type { Timer, Timers } from '@quorate/runtime'

/** The client that an invalidation was sent to. */
export interface InvalidationTarget {
  /** Called with the time in ms that answers waited for this client to confirm an invalidation. */
  delayed(ms: number): void
}

/**
 * While an invalidation is open, the client may still serve the old value. It ends exactly once: when the client confirms it, or at
 * `dueAt`.
 */
export class Invalidation {
  /**
   * Null if the invalidation stands in for the near caches filled by earlier leaders. This leader does not know those clients, so it can
   * only wait for their cached keys to expire.
   */
  readonly client: InvalidationTarget | null
  /** Monotonic time in ms at which the client stops trusting the old value, even if it never receives the invalidation. */
  readonly dueAt: number
  /** True once any answer has had to wait for this invalidation. */
  isAwaited = false
  /** Null once the invalidation has ended. */
  #listeners: (() => void)[] | null = []

  constructor(client: InvalidationTarget | null, dueAt: number) {
    this.client = client
    this.dueAt = dueAt
  }

  get isOpen(): boolean {
    return this.#listeners !== null
  }

  /** Calls `listener` when the invalidation ends, or immediately if it has already ended. */
  whenEnded(listener: () => void): void {
    if (this.#listeners === null) listener()
    else this.#listeners.push(listener)
  }

  end(): void {
    const listeners = this.#listeners ?? []
    this.#listeners = null
    for (const listener of listeners) listener()
  }
}

export interface InvalidationTimerDeps {
  readonly timers: Timers
  /** Monotonic time in ms. */
  now(): number
}

/** A single timer for all open invalidations of a shard. */
export class InvalidationTimer {
  readonly #deps: InvalidationTimerDeps
  readonly #open = new Set<Invalidation>()
  #timer: Timer | null = null
  /** When the timer fires, or Infinity if it is not armed. Invariant: no open invalidation is due earlier. */
  #firesAt = Infinity
  #isStopped = false

  constructor(deps: InvalidationTimerDeps) {
    this.#deps = deps
  }

  /** Ends the invalidation at its `dueAt`, or immediately if that time has passed. */
  watch(invalidation: Invalidation): void {
    if (invalidation.dueAt <= this.#deps.now()) return invalidation.end()
    this.#open.add(invalidation)
    invalidation.whenEnded(() => this.#open.delete(invalidation))
    this.#arm(invalidation.dueAt)
  }

  /** Stops expiring invalidations, because this node is no longer the leader. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#open.clear()
  }

  #arm(at: number): void {
    if (at >= this.#firesAt || this.#isStopped) return
    this.#timer?.cancel()
    this.#firesAt = at
    // Round up, because Node's timers use whole milliseconds. A timer that still fires early is re-armed.
    this.#timer = this.#deps.timers.after(Math.max(1, Math.ceil(at - this.#deps.now())), this.#fire)
  }

  readonly #fire = (): void => {
    this.#firesAt = Infinity
    const now = this.#deps.now()
    let next = Infinity
    for (const invalidation of this.#open)
      if (invalidation.dueAt <= now) invalidation.end()
      else next = Math.min(next, invalidation.dueAt)
    this.#arm(next)
  }
}
