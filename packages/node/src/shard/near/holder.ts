// A holder represents one client connection's near cache at one shard's leader, during one term.
//
// Every grant renews the holder, and so does a renewal, which the client requests separately for each shard. The leader ends a holder
// when it is idle, when the connection closes, and when the token's right to read changes. A closed connection confirms nothing. The
// client therefore *releases* its holders before it closes a connection, and again as soon as it has a new one.
import { type GroupId, limits } from '@quorate/protocol'
import { Invalidation, type InvalidationTarget, type InvalidationTimer } from './invalidation.ts'

/** The connection of a holder. `NearClient` implements this. */
export interface HolderClient extends InvalidationTarget {
  /** Queues the invalidation in order with the replies. A null key invalidates all keys. */
  invalidation(invalidation: Invalidation, holder: Holder, key: Uint8Array | null): void
  ended(holder: Holder): void
}

export class Holder {
  readonly id: number
  readonly group: GroupId
  readonly client: HolderClient
  /** True while a renewal is in flight. */
  isRenewing = false
  readonly #timer: InvalidationTimer
  /** Monotonic time in ms until which the client may serve reads from its near cache without a renewal. Never decreases. */
  #trustedUntil = -Infinity
  /** The final invalidation of all keys, or null while the holder is active. Invariant: nothing is granted or renewed after it. */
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

  /** True if the holder has ended and its client has certainly stopped serving the holder's keys from its near cache. */
  get isGone(): boolean {
    return this.#lastInvalidation?.isOpen === false
  }

  /**
   * Records that the client is about to receive a grant or renewal. The client measures validity from when it sent its request, which was
   * before `now`.
   */
  renew(now: number): void {
    if (this.hasEnded) throw new Error(`holder ${this.id} of group ${this.group} was renewed after it ended`)
    this.#trustedUntil = now + limits.nearWaitMs
  }

  /**
   * Instructs the client to drop a key. If the holder has expired, the invalidation completes immediately. It is still sent, because the
   * holder may be renewed later, and the client must process the invalidation before that renewal.
   */
  invalidate(key: Uint8Array): Invalidation {
    return this.#lastInvalidation ?? this.#send(key)
  }

  /** Instructs the client to drop all keys. The returned invalidation completes no earlier than the holder's other invalidations. */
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
