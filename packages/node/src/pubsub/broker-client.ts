// The pub/sub state of one connection: its subscriptions, with permission and limit checks.
import {
  type ChannelMessage,
  Glob,
  limits,
  type PubSubClient,
  type PubSubListener,
  QuorateError,
  TOPIC_BYTES_MAX,
  type TopicKind,
  topicKinds,
  type TopicScope,
} from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { AccessControl } from '../access/access.ts'
import { type Caller, haveSameReadAccess } from '../access/caller.ts'
import type { Broker } from './broker.ts'
import { mayList, mayPublish, mayReceive, maySetEvents, maySubscribe } from '../access/channel-rights.ts'
import type { InterruptibleWork } from './jobs.ts'
import { topicMessage } from './cluster-bus.ts'
import type { Receiver, Topic } from './topics.ts'

/**
 * Maximum subscriptions of one kind per connection, and maximum names per call. The limit exists because the node checks them all in one
 * event loop turn.
 */
const NAMES_MAX = 50_000

/** The caller used for an unknown or revoked token. */
const unauthenticated: Caller = { name: null, signingKey: null, rights: new Set(), prefixes: [] }

const noTopics = (): Readonly<Record<TopicKind, Map<string, Topic>>> => ({
  channel: new Map(),
  pattern: new Map(),
  sharded: new Map(),
})

const notAllowed = (what: string): QuorateError =>
  new QuorateError('NOT_ALLOWED', 'not-done', `the token is not allowed to ${what}`)

function checkCount(broker: Broker, count: number): void {
  if (count > NAMES_MAX)
    throw broker.overloaded(`too many channels: the limit is ${NAMES_MAX} per connection or command`)
}

function checkName(name: Uint8Array): void {
  if (name.length <= TOPIC_BYTES_MAX) return
  const reason = `a channel name or pattern must not exceed ${TOPIC_BYTES_MAX} bytes`
  throw new QuorateError('ARGUMENT_INVALID', 'not-done', reason)
}

export class BrokerClient implements PubSubClient {
  readonly #broker: Broker
  readonly #access: Pick<AccessControl, 'callerOf'>
  readonly #listener: PubSubListener
  #own = noTopics()
  /**
   * The receiver registered for this client in the topics of `#own`. `unsubscribeAll` replaces it, and the old receiver ignores messages
   * until a job removes it.
   */
  #receiver = this.#newReceiver()
  #token: string | undefined
  /** The rights that are checked when a message is delivered. Invariant: they are up to date while the client has subscriptions. */
  #reader = unauthenticated

  constructor(
    broker: Broker,
    access: Pick<AccessControl, 'callerOf'>,
    token: string | undefined,
    listener: PubSubListener,
  ) {
    this.#broker = broker
    this.#access = access
    this.#token = token
    this.#listener = listener
  }

  count(kind: TopicKind): number {
    return this.#own[kind].size
  }

  names(kind: TopicKind): Uint8Array[] {
    return [...this.#own[kind].values()].map(({ name }) => name)
  }

  subscribe(kind: TopicKind, names: readonly Uint8Array[]): number[] {
    const { topics, bus, subscribers } = this.#broker
    const own = this.#own[kind]
    const caller = this.#caller()
    checkCount(this.#broker, names.length)
    for (const name of names) checkName(name)
    const added = names.filter((name) => !own.has(keyName(name)))
    checkCount(this.#broker, own.size + added.length)
    const limit = topics.exceededLimit(kind, added)
    if (limit !== null) throw this.#broker.overloaded(limit)
    if (!added.every((name) => maySubscribe(caller, kind, name))) throw notAllowed('read this channel')
    this.#reader = caller
    subscribers.add(this)
    return names.map((name) => {
      if (own.has(keyName(name))) return own.size
      const topic = topics.join(kind, name, this.#receiver)
      bus.broadcast(topicMessage(topic))
      return own.set(topic.id, topic).size
    })
  }

  unsubscribe(kind: TopicKind, names: readonly Uint8Array[]): number[] {
    const { topics, bus, subscribers } = this.#broker
    const own = this.#own[kind]
    const counts = names.map((name) => {
      const topic = own.get(keyName(name))
      if (topic === undefined) return own.size
      own.delete(topic.id)
      topics.leave(topic, this.#receiver)
      bus.broadcast(topicMessage(topic))
      return own.size
    })
    if (topicKinds.every((one) => this.count(one) === 0)) subscribers.delete(this)
    return counts
  }

  unsubscribeAll(): void {
    if (!this.#broker.subscribers.delete(this)) return
    const topics = topicKinds.map((kind) => this.#own[kind].values())
    // Unsubscribe in a background job, because there may be too many topics for one event loop turn.
    this.#broker.jobs.add(this.#leave(topics, this.#receiver), 0)
    this.#own = noTopics()
    this.#receiver = this.#newReceiver()
  }

  fellBehind(): void {
    this.#broker.counts.slowSubscribers += 1
    this.unsubscribeAll()
  }

  settled(): Promise<void> {
    return this.#broker.settled()
  }

  async publish(message: ChannelMessage): Promise<number> {
    this.#admit(message)
    return this.#broker.publish(message)
  }

  async publishCommitted(message: ChannelMessage): Promise<number> {
    this.#check(message)
    return this.#broker.publish(message)
  }

  async countReceivers(message: ChannelMessage): Promise<number> {
    const broker = this.#broker
    this.#admit(message)
    await broker.peersSynced()
    const topics = await broker.run(broker.topics.matching(message))
    return broker.subscribersOf(topics, 'cluster')
  }

  async topics(kind: TopicKind, pattern: Uint8Array | null, scope: TopicScope): Promise<Uint8Array[]> {
    if (pattern !== null) checkName(pattern)
    await this.#broker.peersSynced()
    return this.#broker.run(this.#list(kind, pattern === null ? null : new Glob(pattern), scope))
  }

  async subscribers(kind: TopicKind, names: readonly Uint8Array[], scope: TopicScope): Promise<number[]> {
    const broker = this.#broker
    const caller = this.#caller()
    checkCount(this.#broker, names.length)
    if (!names.every((name) => mayList(caller, name))) throw notAllowed('read this channel')
    await broker.peersSynced()
    return names.map((name) => {
      const topic = broker.topics.find(kind, name)
      return topic === undefined ? 0 : broker.subscribersOf([topic], scope)
    })
  }

  async events(): Promise<number> {
    await this.#broker.peersSynced()
    return this.#broker.events
  }

  async setEvents(events: number): Promise<void> {
    const before = await this.events()
    if (maySetEvents(this.#caller())) return this.#broker.setEvents(events)
    // Libraries send `CONFIG SET` at every start, using the application's token. Let it succeed if an operator has already configured the
    // same value.
    if (events !== before) throw notAllowed('configure keyspace notifications')
  }

  changeToken(token: string | undefined): void {
    this.#token = token
    this.checkRights()
  }

  /** Ends the connection if it has a subscription that its token no longer allows, as Redis does. */
  checkRights(): void {
    const caller = this.#caller()
    const before = this.#reader
    this.#reader = caller
    if (haveSameReadAccess(caller, before)) return
    const isAllowed = (kind: TopicKind): boolean =>
      this.names(kind).every((name) => maySubscribe(caller, kind, name))
    if (!topicKinds.every(isAllowed)) this.#expel()
  }

  #expel(): void {
    this.unsubscribeAll()
    this.#listener.expelled()
  }

  #newReceiver(): Receiver {
    const receiver: Receiver = {
      receive: (message, pattern) => {
        if (receiver === this.#receiver) this.#receive(message, pattern)
      },
      disconnect: () => {
        if (receiver !== this.#receiver) return false
        this.#expel()
        return true
      },
    }
    return receiver
  }

  *#leave(topics: readonly Iterable<Topic>[], receiver: Receiver): InterruptibleWork {
    for (const ofKind of topics)
      for (const topic of ofKind) {
        this.#broker.topics.leave(topic, receiver)
        this.#broker.bus.broadcast(topicMessage(topic))
        yield
      }
  }

  #receive(message: ChannelMessage, pattern: Uint8Array | null): void {
    if (!mayReceive(this.#reader, message)) return
    if (this.#listener.deliver(message, pattern)) this.#broker.counts.delivered += 1
  }

  #admit(message: ChannelMessage): void {
    this.#check(message)
    this.#broker.checkCapacity(message)
  }

  #check(message: ChannelMessage): void {
    checkName(message.channel)
    if (message.payload.length > limits.publishedBytes)
      throw new QuorateError(
        'VALUE_TOO_LARGE',
        'not-done',
        `a message must not exceed ${limits.publishedBytes} bytes`,
      )
    if (!mayPublish(this.#caller(), message.channel)) throw notAllowed('write to this channel')
  }

  *#list(kind: TopicKind, glob: Glob | null, scope: TopicScope): InterruptibleWork<Uint8Array[]> {
    const caller = this.#caller()
    const names: Uint8Array[] = []
    for (const topic of this.#broker.topics.all(kind)) {
      const isWanted = mayList(caller, topic.name) && (glob?.matches(topic.name) ?? true)
      if (isWanted && this.#broker.subscribersOf([topic], scope) > 0) names.push(topic.name)
      yield
    }
    return names
  }

  #caller(): Caller {
    const caller = this.#access.callerOf({ remote: '', token: this.#token })
    return 'code' in caller ? unauthenticated : caller
  }
}
