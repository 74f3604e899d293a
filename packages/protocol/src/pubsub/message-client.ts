// The interface between a node and a door that offers pub/sub. Methods throw, or reject with, a QuorateError whose outcome is `not-done`.
import type { ChannelMessage, TopicKind } from './bus-message.ts'

/** Calls from the node to one connection. They must not throw. */
export interface PubSubListener {
  /** `pattern` is the subscribed pattern that matched. Returns false if the connection does not take the message. */
  deliver(message: ChannelMessage, pattern: Uint8Array | null): boolean
  /** The token may no longer read what the connection has subscribed to. The subscriptions have ended. */
  expelled(): void
}

/** A message that was admitted and is not sent yet. */
export interface PreparedMessage {
  /** The subscriptions that would receive the message now. */
  readonly receivers: number
  send(): Promise<unknown>
}

/** The subscribers of all nodes that this node reaches, or only those of this node. */
export type TopicScope = 'cluster' | 'node'

/** One connection's use of pub/sub. */
export interface PubSubClient {
  /** Returns the number of this client's subscriptions of a kind. */
  count(kind: TopicKind): number
  names(kind: TopicKind): Uint8Array[]
  /** Subscribes to all names or to none. Returns `count(kind)` after each name. */
  subscribe(kind: TopicKind, names: readonly Uint8Array[]): number[]
  /** Returns `count(kind)` after each name. */
  unsubscribe(kind: TopicKind, names: readonly Uint8Array[]): number[]
  /** Resolves when every node within reach knows the subscriptions as they are now. */
  settled(): Promise<void>
  /** Resolves with the number of receivers when their nodes have the message. Messages keep the order of the calls. */
  publish(message: ChannelMessage): Promise<number>
  /** For a transaction, which sends its messages only after it has committed. */
  prepare(message: ChannelMessage): Promise<PreparedMessage>
  /** Returns the topics with subscribers whose names this client may learn, and that match the pattern if there is one. */
  topics(kind: TopicKind, pattern: Uint8Array | null, scope: TopicScope): Promise<Uint8Array[]>
  /** Returns the number of subscribers for each name. */
  subscribers(kind: TopicKind, names: readonly Uint8Array[], scope: TopicScope): Promise<number[]>
  /** Returns the bits of `keyspaceEvents` that are switched on in the cluster. */
  events(): Promise<number>
  setEvents(events: number): Promise<void>
  /** The connection has shown another token. */
  changeToken(token: string | undefined): void
  /** Ends all subscriptions: no further message is delivered. The client stays usable. */
  unsubscribeAll(): void
  /** The door has closed the connection because of its unread messages. Counts that, and ends all subscriptions. */
  fellBehind(): void
}
