// A holder: one connection of a client at the leader of one shard, in one term.
import { type GroupId, limits } from '@quorate/protocol'
import { Invalidation, type InvalidationTarget, type InvalidationTimer } from './invalidation.ts'

/** The connection of a holder. `NearClient` implements this. */
export interface HolderClient extends InvalidationTarget {
  /** Queues the invalidation among the replies. A null key stands for all keys. */
  invalidation(invalidation: Invalidation, holder: Holder, key: Uint8Array | null): void
  ended(holder: Holder): void
}

export class Holder {
  readonly id: number
  readonly group: GroupId
  readonly client: HolderClient
  /** A renewal is in flight. */
  isRenewing = false
  readonly #timer: InvalidationTimer
  /** Until then the client may answer from memory without hearing from this node again, monotonic ms. Only grows. */
  #trustedUntil = -Infinity
  /** The final invalidation of all keys; null while the holder is active. Invariant: nothing is granted or renewed after it. */
  #lastInvalidation: Invalidation | null = null

  constructor(id: number, group: GroupId, client: HolderClient, timer: InvalidationTimer) {
    this.id = id
    this.group = group
    this.client = client
    this.#timer = timer
  }

  get trustedUntil(): number {
    return this.#trustedUntil
  }

  get hasEnded(): boolean {
    return this.#lastInvalidation !== null
  }

  /** True once the holder has ended and its client is known to serve none of its keys from memory. */
  get isGone(): boolean {
    return this.#lastInvalidation?.isOpen === false
  }

  /**
   * Records that the client is about to get a grant or a renewal. The client measures its validity from sending the request, which was
   * before `now`.
   */
  renew(now: number): void {
    if (this.hasEnded) throw new Error(`holder ${this.id} of group ${this.group} was renewed after it ended`)
    this.#trustedUntil = now + limits.nearWaitMs
  }

  /**
   * Sends the client an invalidation of a key. For an expired holder it ends at once. It is still sent, because the holder may be renewed
   * later, and the client must process it before that renewal.
   */
  invalidate(key: Uint8Array): Invalidation {
    return this.#lastInvalidation ?? this.#send(key)
  }

  /** Invalidates all of the client's keys. The returned invalidation ends no earlier than the holder's other invalidations. */
  end(): Invalidation {
    if (this.#lastInvalidation !== null) return this.#lastInvalidation
    this.#lastInvalidation = this.#send(null)
    this.client.ended(this)
    return this.#lastInvalidation
  }

  #send(key: Uint8Array | null): Invalidation {
    const invalidation = new Invalidation(this.client, this.#trustedUntil)
    this.#timer.watch(invalidation)
    this.client.invalidation(invalidation, this, key)
    return invalidation
  }
}
