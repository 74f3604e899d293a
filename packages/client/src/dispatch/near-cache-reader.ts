// Answers reads from the near cache, without a node.
import { limits } from '@quorate/protocol'
import type { AppliedAnswer } from '../calls/outcome.ts'
import { copyOf, type NearCacheEntry, type NearCache } from '../near/near-cache.ts'
import type { ClientRuntime } from '../runtime.ts'

/**
 * Reads from memory resolve without the event loop, so a loop of them would never let a recall in, nor anything else. After so many ms of one
 * turn, they resolve at its end.
 */
const TURN_MS = 2

/** An answer from memory, as if a node had given it now. */
export interface NearCacheHit {
  readonly answer: AppliedAnswer
  readonly cached: NearCacheEntry
  /** Only for a stale read: the answer was current at most so many ms ago. */
  readonly age: number | undefined
}

export class NearCacheReader {
  readonly cache: NearCache
  readonly #runtime: ClientRuntime
  /** When the first and the last read of this turn were answered, monotonic ms; the first is infinite before there is one. */
  #firstReadAt = Infinity
  #lastReadAt = 0

  constructor(cache: NearCache, runtime: ClientRuntime) {
    this.cache = cache
    this.#runtime = runtime
  }

  /**
   * Returns the answer to a `lease` read; null if the node has to be asked. Its value is the cache's own, and its time has moved on with the
   * clock.
   */
  lease(name: string): NearCacheHit | null {
    const cached = this.cache.find(name)
    const nearLease = cached?.nearLease ?? null
    if (cached === undefined || nearLease === null) return null
    const { clock } = this.#runtime
    const now = clock.monotonicMs()
    const age = nearLease.ageAt(now, clock.wallMs())
    if (age >= limits.nearTrustMs) return null
    const { position, result } = cached.answer
    const t = Math.max(position.t, nearLease.leaderTime + Math.ceil(age))
    // Only the leader can say that an entry has expired.
    if (result.type === 'entry' && result.expiresAt !== 0 && result.expiresAt <= t) return null
    cached.reads += 1
    nearLease.reads += 1
    this.#used(cached, now)
    const { epoch, version } = position
    return { answer: { type: 'applied', position: { epoch, version, t }, result }, cached, age: undefined }
  }

  /** Returns the answer to a `stale` read, with a value of its own; null if there is none that was current within `maxAge` ms. */
  stale(name: string, maxAge: number): NearCacheHit | null {
    const cached = this.cache.find(name)
    if (cached === undefined) return null
    const { clock } = this.#runtime
    const now = clock.monotonicMs()
    // The monotonic clock stands still while a machine sleeps.
    const age = Math.max(now - cached.currentAt, clock.wallMs() - cached.currentAtWall)
    if (age > maxAge) return null
    this.#used(cached, now)
    return { answer: copyOf(cached.answer), cached, age }
  }

  /** Resolves with the result of the read that was just answered. */
  resolve<T>(result: T): Promise<T> {
    if (this.#lastReadAt - this.#firstReadAt < TURN_MS) return Promise.resolve(result)
    return new Promise((resolve) => this.#runtime.timers.endOfTurn(() => resolve(result)))
  }

  #used(cached: NearCacheEntry, now: number): void {
    cached.isUsed = true
    this.#lastReadAt = now
    if (this.#firstReadAt !== Infinity) return
    this.#firstReadAt = now
    this.#runtime.timers.endOfTurn(this.#turnEnded)
  }

  readonly #turnEnded = (): void => {
    this.#firstReadAt = Infinity
  }
}
