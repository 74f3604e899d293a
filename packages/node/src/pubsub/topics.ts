// The channels and patterns that have subscribers, on this node or on a peer.
import { type ChannelMessage, Glob, type PubSubChannel, type TopicKind } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { InterruptibleWork } from './jobs.ts'

/** Subscription limits per node. The limit for patterns is lower, because every message is matched against all patterns. */
const bounds = {
  channels: { count: 200_000, bytes: 33_554_432 },
  patterns: { count: 10_000, bytes: 262_144 },
} as const

const familyOf = (kind: TopicKind): keyof typeof bounds => (kind === 'pattern' ? 'patterns' : 'channels')

export interface Receiver {
  receive(message: ChannelMessage, pattern: Uint8Array | null): void
  /** Ends the receiver's connection. Returns false if it had ended already. */
  disconnect(): boolean
}

export interface Topic {
  readonly kind: TopicKind
  readonly id: string
  readonly name: Uint8Array
  /** Null unless the topic is a pattern. */
  readonly glob: Glob | null
  /** The subscribers on this node, each with the number of its subscription. */
  readonly receivers: Map<Receiver, number>
  /** Number of peers that have subscribers. Invariant: a topic is in the table if and only if it has receivers or peers. */
  peers: number
}

export class Topics {
  readonly #tables: Readonly<Record<TopicKind, Map<string, Topic>>> = {
    channel: new Map(),
    pattern: new Map(),
    sharded: new Map(),
  }
  readonly #used = { channels: { count: 0, bytes: 0 }, patterns: { count: 0, bytes: 0 } }
  #joined = 0

  /** The number of the newest subscription on this node. */
  get joined(): number {
    return this.#joined
  }

  /** Number of subscriptions held by this node's clients. */
  get subscriptions(): number {
    return this.#used.channels.count + this.#used.patterns.count
  }

  find(kind: TopicKind, name: Uint8Array): Topic | undefined {
    return this.#tables[kind].get(keyName(name))
  }

  all(kind: TopicKind): Iterable<Topic> {
    return this.#tables[kind].values()
  }

  /** Returns the topics whose subscribers get the message. */
  *matching({ kind, channel }: PubSubChannel): InterruptibleWork<Topic[]> {
    const exact = this.find(kind, channel)
    const found = exact === undefined ? [] : [exact]
    if (kind === 'sharded') return found
    for (const topic of this.all('pattern')) {
      if (topic.glob?.matches(channel) === true) found.push(topic)
      yield
    }
    return found
  }

  /** Describes the limit that subscribing to all these names would exceed, or returns null if they fit. */
  exceededLimit(kind: TopicKind, names: readonly Uint8Array[]): string | null {
    const family = familyOf(kind)
    const [used, { count, bytes }] = [this.#used[family], bounds[family]]
    const wanted = names.reduce((sum, { length }) => sum + length, 0)
    if (used.count + names.length <= count && used.bytes + wanted <= bytes) return null
    const bound = `${count} subscriptions to ${family}, with names of up to ${bytes} bytes in total`
    return `a node accepts at most ${bound}`
  }

  /** Adds a receiver, which must not already be subscribed to the topic. */
  join(kind: TopicKind, name: Uint8Array, receiver: Receiver): Topic {
    const topic = this.#open(kind, name)
    this.#joined += 1
    topic.receivers.set(receiver, this.#joined)
    this.#count(topic, 1)
    return topic
  }

  leave(topic: Topic, receiver: Receiver): void {
    if (topic.receivers.delete(receiver)) this.#count(topic, -1)
    this.#closeIfUnused(topic)
  }

  peerJoined(kind: TopicKind, name: Uint8Array): Topic {
    const topic = this.#open(kind, name)
    topic.peers += 1
    return topic
  }

  peerLeft(topic: Topic): void {
    topic.peers -= 1
    this.#closeIfUnused(topic)
  }

  #count({ kind, name }: Topic, change: 1 | -1): void {
    const used = this.#used[familyOf(kind)]
    used.count += change
    used.bytes += change * name.length
  }

  #open(kind: TopicKind, name: Uint8Array): Topic {
    const id = keyName(name)
    const known = this.#tables[kind].get(id)
    if (known !== undefined) return known
    const glob = kind === 'pattern' ? new Glob(name) : null
    // Copy the name, because it may be a view into a large command's buffer.
    const topic = {
      kind,
      id,
      name: new Uint8Array(name),
      glob,
      receivers: new Map<Receiver, number>(),
      peers: 0,
    }
    this.#tables[kind].set(id, topic)
    return topic
  }

  #closeIfUnused({ kind, id, receivers, peers }: Topic): void {
    if (receivers.size === 0 && peers === 0) this.#tables[kind].delete(id)
  }
}
