// The pub/sub side of one connection: its client at the node, and the queue of messages for its socket.
import type { Socket } from 'node:net'
import {
  type ChannelMessage,
  type PubSubClient,
  type PubSubListener,
  slotOf,
  type TopicKind,
  topicKinds,
} from '@quorate/protocol'
import { hasSlot, type SlotRange } from '../cluster/topology.ts'
import type { RespVersion } from '../protocol/reply.ts'
import { PushQueue, type PushWriter } from './pushes.ts'

export interface SubscriberDeps {
  readonly openMessages: (token: string | undefined, listener: PubSubListener) => PubSubClient
  readonly pushWriter: PushWriter
  /** Called with the address of a subscriber that is disconnected because it does not read. */
  readonly tooSlow: (address: string) => void
}

export class Subscriber implements PubSubListener {
  readonly pushes: PushQueue
  /** On the port for cluster mode, returns this node's slots. Programs subscribe at every node there, and expect each notification once. */
  ownRanges: (() => readonly SlotRange[]) | null = null
  readonly #socket: Socket
  readonly #deps: SubscriberDeps
  readonly #state: { readonly version: RespVersion; readonly address: string }
  #client: PubSubClient | null = null
  #token: string | undefined

  constructor(
    socket: Socket,
    state: { readonly version: RespVersion; readonly address: string },
    deps: SubscriberDeps,
    flushReplies: () => void,
  ) {
    this.#socket = socket
    this.#state = state
    this.#deps = deps
    this.pushes = new PushQueue(socket, deps.pushWriter, () => this.#fellBehind(), flushReplies)
  }

  get client(): PubSubClient {
    return (this.#client ??= this.#deps.openMessages(this.#token, this))
  }

  /** True while a client of RESP2 has subscriptions. Such a client cannot tell a reply from a message, so most commands are refused. */
  get isInSubscriberMode(): boolean {
    return (
      this.#client !== null && this.#state.version === 2 && topicKinds.some((kind) => this.count(kind) > 0)
    )
  }

  /** True once the connection has ended. A subscription that began afterwards would never end. */
  get isGone(): boolean {
    return this.#socket.destroyed
  }

  count(kind: TopicKind): number {
    return this.#client?.count(kind) ?? 0
  }

  /** Called when the node has accepted another token. */
  changeToken(token: string): void {
    this.#token = token
    this.#client?.changeToken(token)
  }

  unsubscribeAll(): void {
    this.#client?.unsubscribeAll()
  }

  deliver(message: ChannelMessage, pattern: Uint8Array | null): boolean {
    const { key } = message
    if (key !== null && this.ownRanges !== null && !hasSlot(this.ownRanges(), slotOf(key))) return true
    return this.pushes.add(message, pattern, this.#state.version)
  }

  expelled(): void {
    this.#socket.destroy()
  }

  #fellBehind(): void {
    this.#deps.tooSlow(this.#state.address)
    this.#client?.fellBehind()
    this.#socket.destroy()
  }
}
