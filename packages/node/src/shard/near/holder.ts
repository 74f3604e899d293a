// A holder: one connection of a client at the leader of one shard, in one term.
import { type GroupId, limits } from '@quorate/protocol'
import { Invalidation, type InvalidationTarget, type InvalidationTimer } from './invalidation.ts'

/** The connection of a holder. `NearClient` implements this. */
export interface HolderClient extends InvalidationTarget {
  /** Queues the recall among the replies. A null key stands for all keys. */
  invalidation(invalidation: Invalidation, holder: Holder, key: Uint8Array | null): void
  ended(holder: Holder): void
}

export class Holder {
  readonly id: number
  readonly group: GroupId
  readonly client: HolderClient
  /** A renewal is under way. */
  isRenewing = false
  readonly #timer: InvalidationTimer
  /** Until then the client may answer from memory without hearing from this node again, monotonic ms. Only grows. */
  #trustedUntil = -Infinity
  /** The recall of everything; null while the holder lives. Invariant: after it nothing is granted or renewed. */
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

  /** The holder has ended, and its client is known to answer from none of its keys. */
  get isGone(): boolean {
    return this.#lastInvalidation?.isOpen === false
  }

  /** Notes that the client is about to get a grant or a renewal. The client counts from its question, which left before `now`. */
  renew(now: number): void {
    if (this.hasEnded) throw new Error(`holder ${this.id} of group ${this.group} was renewed after it ended`)
    this.#trustedUntil = now + limits.nearWaitMs
  }

  /**
   * Tells the client to forget a key. The recall of a holder whose time has run out ends at once. It is sent all the same, as the holder
   * may be renewed later, and the client reads the recall before that renewal.
   */
  invalidate(key: Uint8Array): Invalidation {
    return this.#lastInvalidation ?? this.#send(key)
  }

  /** Tells the client to forget everything. The recall that is returned ends no earlier than the holder's other recalls. */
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
