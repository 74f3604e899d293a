// Invalidations, which make a near cache drop a key, and the timer that ends those that are never confirmed.
import type { Timer, Timers } from '@quorate/runtime'

/** The client that an invalidation was sent to. */
export interface InvalidationTarget {
  /** Called with the time for which answers have waited for an invalidation of this client, ms. */
  delayed(ms: number): void
}

/**
 * While an invalidation is open, a client may still answer reads with an old value. It ends once: when the client confirms it, or at
 * `dueAt`.
 */
export class Invalidation {
  /** Null for the holders of earlier leaders, which this leader does not know and can only wait for. */
  readonly client: InvalidationTarget | null
  /** From then on the client no longer trusts what it had when the invalidation was sent, monotonic ms. */
  readonly dueAt: number
  /** An answer waits for this invalidation, or has waited. */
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

  /** Calls `listener` when the invalidation ends, or at once if it has ended. */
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
  /** Monotonic ms. */
  now(): number
}

/** One timer for the open invalidations of a shard. */
export class InvalidationTimer {
  readonly #deps: InvalidationTimerDeps
  readonly #open = new Set<Invalidation>()
  #timer: Timer | null = null
  /** When the timer fires; infinite while there is none. Invariant: no open invalidation is due earlier. */
  #firesAt = Infinity
  #isStopped = false

  constructor(deps: InvalidationTimerDeps) {
    this.#deps = deps
  }

  /** Ends the invalidation when it is due, which may be at once. */
  watch(invalidation: Invalidation): void {
    if (invalidation.dueAt <= this.#deps.now()) return invalidation.end()
    this.#open.add(invalidation)
    invalidation.whenEnded(() => this.#open.delete(invalidation))
    this.#arm(invalidation.dueAt)
  }

  /** Stops the timer without ending the open invalidations, because the replica no longer leads. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#open.clear()
  }

  #arm(at: number): void {
    if (at >= this.#firesAt || this.#isStopped) return
    this.#timer?.cancel()
    this.#firesAt = at
    // Whole milliseconds, as Node's timers have them. A timer that still comes early is armed again.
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
