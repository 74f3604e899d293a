// The pub/sub state for one run of a peer: the streams in both directions, and the topics for which the peer has subscribers.
import type { DirId, BusMessage, BusFrame } from '@quorate/protocol'
import type { InterruptibleWork } from './jobs.ts'
import type { BusStream } from './bus-stream.ts'
import type { SkippedChannels } from './skipped-channels.ts'
import type { Topic, Topics } from './topics.ts'
import { UnconfirmedSubscriptions } from './unconfirmed-subscriptions.ts'

export class BusPeer {
  readonly dirId: DirId
  /** 0 for a member that has not been linked yet. */
  readonly boot: number
  /** The stream to the peer. Null until the peer is linked, and from an overflow of the stream until the peer is linked again. */
  out: BusStream | null = null
  /** True if confirmed messages for the peer were dropped, and no stream says so yet. */
  hasLostMessages = false
  /** A recent heartbeat that has come from the peer, or 0. It is kept here, because the node forgets it when the link closes. */
  heartbeat = 0
  /** A recent heartbeat that this process of the peer has answered, or 0. The peer's next process begins after it. */
  answeredHeartbeat = 0
  readonly skipped: SkippedChannels
  readonly unconfirmed: UnconfirmedSubscriptions = new UnconfirmedSubscriptions()
  /** The stream from the peer: its number, and the sequence numbers of the last accepted and the last executed frame. */
  readonly in = { stream: 0, accepted: 0, done: 0 }
  /** True if this node owes the peer an acknowledgement (a `posted` frame). */
  needsAck = false
  /** The keyspace events that the peer's own configuration enables. */
  events = 0
  /** The outgoing stream for which the peer last sent `current`, the marker that it has reported all its topics. */
  #syncedStream = 0
  readonly #topics: Topics
  readonly #counts = new Map<Topic, number>()
  /** True from the moment at which the peer's topics are forgotten until it has reported them again. */
  #hasPartialTopics = false

  constructor(dirId: DirId, boot: number, topics: Topics, skipped: SkippedChannels) {
    this.dirId = dirId
    this.boot = boot
    this.#topics = topics
    this.skipped = skipped
  }

  /** False while the peer may have unreported topics, at the beginning of a stream. */
  get isSynced(): boolean {
    return this.#syncedStream === this.out?.number
  }

  get isReachable(): boolean {
    return this.out?.isSuspended === false
  }

  /** Returns true if the peer must get a message that matches these topics. */
  mayHaveSubscribers(topics: readonly Topic[]): boolean {
    return (this.out === null ? this.#hasPartialTopics : !this.isSynced) || this.subscribersOf(topics) > 0
  }

  /** Handles the peer's `current`. */
  synced(stream: number): void {
    this.#syncedStream = stream
    this.#hasPartialTopics = false
  }

  subscribersOf(topics: readonly Topic[]): number {
    return topics.reduce((sum, topic) => sum + (this.#counts.get(topic) ?? 0), 0)
  }

  /** Returns true for the next frame of the stream, or the first frame of a newer stream. No frame is accepted twice or out of order. */
  accepts({ stream, sequence }: BusFrame): boolean {
    if (stream > this.in.stream && sequence === 1) Object.assign(this.in, { stream, accepted: 0, done: 0 })
    if (stream !== this.in.stream || sequence !== this.in.accepted + 1) return false
    this.in.accepted = sequence
    return true
  }

  /** Records the peer's new count of subscribers for a topic. */
  updateTopic({ kind, name, count }: Extract<BusMessage, { type: 'topic' }>): void {
    const found = this.#topics.find(kind, name)
    const known = found !== undefined && this.#counts.has(found) ? found : null
    if (count > 0) this.#counts.set(known ?? this.#topics.peerJoined(kind, name), count)
    else if (known !== null) {
      this.#counts.delete(known)
      this.#topics.peerLeft(known)
    }
  }

  /** Runs as an interruptible job, because a peer may have 200,000 topics. */
  *forgetTopics(): InterruptibleWork {
    this.#syncedStream = 0
    this.#hasPartialTopics ||= this.#counts.size > 0
    for (const topic of this.#counts.keys()) {
      this.#counts.delete(topic)
      this.#topics.peerLeft(topic)
      yield
    }
  }
}
