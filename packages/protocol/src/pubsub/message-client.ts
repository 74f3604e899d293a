// The interface between a node and a server that offers pub/sub to clients. Methods throw, or reject with, a QuorateError whose outcome is
// `not-done`.
import type { ChannelMessage, TopicKind } from './bus-message.ts'

/** The callbacks that the node invokes on a connection. They must not throw. */
export interface PubSubListener {
  /** `pattern` is the subscribed pattern that matched. Returns false if the connection does not accept the message. */
  deliver(message: ChannelMessage, pattern: Uint8Array | null): boolean
  /** Called when the subscriptions were cancelled because a message cannot be delivered, or the token has lost read access to them. */
  expelled(): void
}

/** Whether a query covers the subscribers of all reachable nodes, or only of this node. */
export type TopicScope = 'cluster' | 'node'

/** The pub/sub handle of one connection. */
export interface PubSubClient {
  /** Returns the number of this client's subscriptions of a kind. */
  count(kind: TopicKind): number
  names(kind: TopicKind): Uint8Array[]
  /** Subscribes to all of `names` atomically. Returns the running `count(kind)` after each name is added. */
  subscribe(kind: TopicKind, names: readonly Uint8Array[]): number[]
  /** Returns the running `count(kind)` after each name is removed. */
  unsubscribe(kind: TopicKind, names: readonly Uint8Array[]): number[]
  /** Resolves when the current subscriptions have propagated to every reachable node. */
  settled(): Promise<void>
  /** Resolves with the number of receivers once the message has reached their nodes, or is queued for a node that is out of reach. Messages are delivered in call order. */
  publish(message: ChannelMessage): Promise<number>
  /**
   * Publishes a message of a transaction that has committed. Its client can no longer be refused, so a full queue accepts it. The port holds
   * such a message until the reply anyway.
   */
  publishCommitted(message: ChannelMessage): Promise<number>
  /** Checks a message without sending it. Transactions use this, because they may publish only after they commit. */
  countReceivers(message: ChannelMessage): Promise<number>
  /** Returns the topics that have subscribers and are visible to this client, filtered by `pattern` if it is given. */
  topics(kind: TopicKind, pattern: Uint8Array | null, scope: TopicScope): Promise<Uint8Array[]>
  /** Returns the number of subscribers for each name. */
  subscribers(kind: TopicKind, names: readonly Uint8Array[], scope: TopicScope): Promise<number[]>
  /** Returns the `keyspaceEvents` bits that are enabled in the cluster. */
  events(): Promise<number>
  setEvents(events: number): Promise<void>
  /** Called when the connection authenticates with a different token. */
  changeToken(token: string | undefined): void
  /** Ends all subscriptions: no further message is delivered. The client stays usable. */
  unsubscribeAll(): void
  /**
   * Called when the server has closed the connection for having too many unread messages. Records this in the metrics, and ends all
   * subscriptions.
   */
  fellBehind(): void
}
