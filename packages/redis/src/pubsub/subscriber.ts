// The pub/sub state of one connection: its handle on the node's pub/sub, and the queue of messages for its socket.
import type { Socket } from 'node:net'
import {
  type ChannelMessage,
  compareBytes,
  type PubSubClient,
  type PubSubListener,
  type Reply,
  slotOf,
  type TopicKind,
  topicKinds,
} from '@quorate/protocol'
import { hasSlot, type SlotRange } from '../cluster/topology.ts'
import { encodeReply, PushReply } from '../protocol/reply.ts'
import type { KnownClient } from '../state/server-info.ts'
import { PushQueue, type PushWriter } from './pushes.ts'
import { seesNotification } from './visible-notifications.ts'

export interface SubscriberDeps {
  readonly openMessages: (token: string | undefined, listener: PubSubListener) => PubSubClient
  readonly pushWriter: PushWriter
  /** Called with the address of a subscriber that is being disconnected for reading too slowly. */
  readonly tooSlow: (address: string) => void
}

type SubscriberState = Pick<KnownClient, 'version' | 'address' | 'settings' | 'end'>

export class Subscriber implements PubSubListener {
  readonly pushes: PushQueue
  /**
   * On the cluster port, returns this node's slots, to filter keyspace notifications. Cluster clients subscribe at every node and expect
   * each notification only once.
   */
  ownRanges: (() => readonly SlotRange[]) | null = null
  /** When the client last sent SSUBSCRIBE for a channel that it already had, in wall-clock ms. */
  resubscribedAt: number = -Infinity
  readonly #socket: Socket
  readonly #deps: SubscriberDeps
  readonly #state: SubscriberState
  #client: PubSubClient | null = null
  #token: string | undefined

  constructor(socket: Socket, state: SubscriberState, deps: SubscriberDeps, flushReplies: () => void) {
    this.#socket = socket
    this.#state = state
    this.#deps = deps
    this.pushes = new PushQueue(socket, deps.pushWriter, () => this.#fellBehind(), flushReplies)
  }

  get client(): PubSubClient {
    return (this.#client ??= this.#deps.openMessages(this.#token, this))
  }

  /** True while a RESP2 client has subscriptions. Such a client cannot distinguish replies from messages, so most commands are refused. */
  get isInSubscriberMode(): boolean {
    return this.hasSubscriptions && this.#state.version === 2
  }

  get hasSubscriptions(): boolean {
    return this.#client !== null && topicKinds.some((kind) => this.count(kind) > 0)
  }

  /** True once the connection has closed. Callers must not subscribe after that, because the subscription would leak. */
  get isGone(): boolean {
    return this.#socket.destroyed
  }

  /** False once the connection has begun to close, as after QUIT. */
  get isWritable(): boolean {
    return this.#socket.writable
  }

  count(kind: TopicKind): number {
    return this.#client?.count(kind) ?? 0
  }

  /** Called when the connection has authenticated with a new token. */
  changeToken(token: string): void {
    this.#token = token
    this.#client?.changeToken(token)
  }

  unsubscribeAll(): void {
    this.#client?.unsubscribeAll()
  }

  deliver(message: ChannelMessage, pattern: Uint8Array | null): boolean {
    const { key, channel } = message
    if (key !== null && !seesNotification(this.#state.settings.isCluster, { key, channel })) return true
    if (key !== null && this.ownRanges !== null && !hasSlot(this.ownRanges(), slotOf(key))) return true
    return this.pushes.add(message, pattern, this.#state.version)
  }

  /** Delivers a message of the port itself if the client has subscribed to its very channel. An application's patterns must not see it. */
  announce(message: ChannelMessage): void {
    if (this.#client?.names('channel').some((name) => compareBytes(name, message.channel) === 0))
      this.deliver(message, null)
  }

  /** Sends a message to this connection alone. Returns false if the connection is closing. */
  push(message: readonly Reply[]): boolean {
    return (
      this.isWritable && this.pushes.addEncoded(encodeReply(new PushReply([message]), this.#state.version))
    )
  }

  expelled(): void {
    this.#state.end()
  }

  #fellBehind(): void {
    this.#deps.tooSlow(this.#state.address)
    this.#client?.fellBehind()
    this.#state.end()
  }
}
