// The subscriptions of this node that were answered although one peer had not confirmed them (docs/internals/pubsub.md, "Delivery or
// disconnection"). Subscriptions are numbered in the order in which they began, which is also their order in the stream.
import type { BusMessage } from '@quorate/protocol'

export class UnconfirmedSubscriptions {
  /** Invariant: the peer has skipped no message for an open subscription up to this number since it was answered. */
  #confirmed = 0
  /** The subscriptions after `#confirmed` and up to this number are unconfirmed. */
  #answered = 0
  /** The newest heartbeat that had come from the peer when the first of them was answered. What the peer did before it is not owed to them. */
  #heartbeat = 0
  /** The `subscriptions` of the newest inquiry that is under way or answered. */
  #inquired = 0

  get isEmpty(): boolean {
    return this.#answered <= this.#confirmed
  }

  includes(subscription: number): boolean {
    return subscription > this.#confirmed && subscription <= this.#answered
  }

  /** Notes that the subscriptions up to this number are answered without the peer. */
  add(subscriptions: number, heartbeat: number): void {
    if (this.isEmpty) this.#heartbeat = heartbeat
    this.#answered = Math.max(this.#answered, subscriptions)
  }

  /** Notes that the peer knows the subscriptions up to this number. That says nothing about what it has skipped before. */
  confirm(subscriptions: number): void {
    if (this.isEmpty) this.checked(subscriptions)
  }

  /** Returns the inquiry to send, if one is needed. `subscriptions` is the number of the newest subscription. */
  inquire(subscriptions: number): BusMessage | null {
    if (this.isEmpty || this.#inquired >= this.#answered) return null
    this.#inquired = subscriptions
    return { type: 'inquiry', subscriptions, heartbeat: this.#heartbeat }
  }

  /** Called when a stream begins, because the inquiry or its answer may have been dropped with the stream before. */
  inquireAgain(): void {
    this.#inquired = 0
  }

  /** Called when the subscribers up to this number that have missed a message are disconnected. */
  checked(subscriptions: number): void {
    this.#confirmed = Math.max(this.#confirmed, subscriptions)
  }
}
