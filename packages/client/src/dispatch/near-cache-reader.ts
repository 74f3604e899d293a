// Serves reads from the near cache without contacting a node.
import { limits, type Position } from '@quorate/protocol'
import { borrowKeyBytes } from '../api/key.ts'
import type { Key } from '../api/options.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import { copyOf, type NearCacheEntry, type NearCache, nearName } from '../near/near-cache.ts'
import type { KeyQueues } from '../calls/key-queues.ts'
import { queueIdOf } from '../calls/queue-id.ts'
import type { ClientRuntime } from '../runtime.ts'

/**
 * Near cache hits resolve as microtasks, so a loop of hits would starve the event loop and block invalidations. After this many ms of hits
 * in one turn, further hits resolve at the end of the turn.
 */
const TURN_MS = 2

/** A near cache hit, in the form of an answer that a node could have sent just now. */
export interface NearCacheHit {
  readonly answer: AppliedAnswer
  readonly cached: NearCacheEntry
  /** For stale reads only: the answer was current at most this many ms ago. */
  readonly age: number | undefined
}

export class NearCacheReader {
  readonly cache: NearCache
  readonly #runtime: ClientRuntime
  readonly #queues: KeyQueues
  /** The times of the first and last hit in this event loop turn, in monotonic ms. `#firstReadAt` is Infinity until there is a hit. */
  #firstReadAt = Infinity
  #lastReadAt = 0
  /** The monotonic and the wall time, in ms. Invariant: they were read during the call whose answer has the position `#timedFor`. */
  #now = 0
  #wallMs = 0
  #timedFor: Position | undefined = undefined

  constructor(cache: NearCache, runtime: ClientRuntime, queues: KeyQueues) {
    this.#queues = queues
    this.cache = cache
    this.#runtime = runtime
  }

  /**
   * Serves a `lease` read, or returns null if a node must be queried. The cached value is not copied, and the answer's log time is advanced
   * by the elapsed time.
   *
   * `beside` is the position in the answer whose tags the caller checks. A lease need only have held at some time during that call, so all
   * its keys share one reading of the clocks, which takes a third of a hit.
   */
  lease(key: Key, beside?: Position): NearCacheHit | null {
    const cached = this.cache.find(nearName(key))
    const nearLease = cached?.nearLease ?? null
    if (cached === undefined || nearLease === null) return null
    // The read has to come after this client's unfinished writes of the key.
    if (!this.#queues.isEmpty && this.#queues.hasWrite((cached.queueId ||= queueIdOf(borrowKeyBytes(key)))))
      return null
    if (beside === undefined || beside !== this.#timedFor) {
      this.#now = this.#runtime.clock.monotonicMs()
      this.#wallMs = this.#runtime.clock.wallMs()
      this.#timedFor = beside
    }
    const now = this.#now
    const age = nearLease.ageAt(now, this.#wallMs)
    if (age >= limits.nearTrustMs) return null
    const { position, result } = cached.answer
    const t = Math.max(position.t, nearLease.leaderTime + Math.ceil(age))
    // Only the leader may decide that an entry has expired, so fall back to a network read.
    if (result.type === 'entry' && result.expiresAt !== 0 && result.expiresAt <= t) return null
    cached.reads += 1
    nearLease.reads += 1
    if (cached.isTagState) nearLease.stateReads += 1
    this.#used(cached, now)
    const own = { epoch: position.epoch, version: position.version, t }
    this.#timedFor ??= own
    return { answer: { type: 'applied', position: own, result }, cached, age: undefined }
  }

  /** Serves a `stale` read with a copy of the cached value. Returns null unless the value was current within the last `maxAge` ms. */
  stale(name: string, maxAge: number): NearCacheHit | null {
    const cached = this.cache.find(name)
    if (cached === undefined) return null
    const { clock } = this.#runtime
    const now = clock.monotonicMs()
    // Check the wall clock too, because the monotonic clock stops while the machine sleeps.
    const age = Math.max(now - cached.currentAt, clock.wallMs() - cached.currentAtWall)
    if (age > maxAge) return null
    this.cache.unreportedReads += 1
    this.#used(cached, now)
    return { answer: copyOf(cached.answer), cached, age }
  }

  /** Resolves with the result of a hit. Yields to the event loop first if this turn has been serving hits for `TURN_MS`. */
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
