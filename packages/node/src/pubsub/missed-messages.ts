// Disconnects the subscribers that may have missed a peer's messages, because nothing else can tell a Redis client of a loss
// (docs/internals/pubsub.md, "Delivery or disconnection").
import { type PubSubChannel, topicKinds } from '@quorate/protocol'
import type { NodeContext } from '../base/context.ts'
import type { BusPeer } from './bus-peer.ts'
import type { InterruptibleWork } from './jobs.ts'
import type { Topic, Topics } from './topics.ts'

export class MissedMessages {
  readonly #deps: Pick<NodeContext, 'event'>
  readonly #topics: Topics

  constructor(deps: Pick<NodeContext, 'event'>, topics: Topics) {
    this.#deps = deps
    this.#topics = topics
  }

  disconnectAll(peer: BusPeer): InterruptibleWork {
    return this.#disconnect(peer, this.#allTopics(), () => true)
  }

  /** Disconnects those whose subscription matches one of the channels, and is not confirmed by the peer. Null stands for all channels. */
  *disconnectUnconfirmed(peer: BusPeer, channels: readonly PubSubChannel[] | null): InterruptibleWork {
    const { unconfirmed } = peer
    if (unconfirmed.isEmpty) return
    const topics = new Set(channels === null ? this.#allTopics() : [])
    for (const channel of channels ?? []) {
      for (const topic of yield* this.#topics.matching(channel)) topics.add(topic)
      yield
    }
    yield* this.#disconnect(peer, topics, (subscription) => unconfirmed.includes(subscription))
  }

  *#allTopics(): Iterable<Topic> {
    for (const kind of topicKinds) yield* this.#topics.all(kind)
  }

  /** A client that comes back while this job is suspended has missed nothing. */
  *#disconnect(
    { dirId }: BusPeer,
    topics: Iterable<Topic>,
    hasMissed: (subscription: number) => boolean,
  ): InterruptibleWork {
    const { joined } = this.#topics
    let count = 0
    for (const { receivers } of topics) {
      for (const [receiver, subscription] of receivers) {
        if (subscription <= joined && hasMissed(subscription) && receiver.disconnect()) count += 1
        yield
      }
      yield
    }
    if (count > 0) this.#deps.event({ code: 'redis_subscribers_missed_messages', peer: dirId, count })
  }
}
