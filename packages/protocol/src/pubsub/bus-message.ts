// Pub/sub between nodes: each node sends one stream of bus messages to each peer (docs/internals/pubsub.md).

/** A subscription is to a channel, a channel pattern, or a sharded channel (`SPUBLISH`). Patterns never match sharded channels. */
export const topicKinds = ['channel', 'pattern', 'sharded'] as const
export type TopicKind = (typeof topicKinds)[number]

/** The maximum length of a channel name or pattern. It fits `__keyspace@15__:` followed by the longest key. */
export const TOPIC_BYTES_MAX = 2_048

export interface PubSubChannel {
  readonly kind: Exclude<TopicKind, 'pattern'>
  readonly channel: Uint8Array
}

export interface ChannelMessage extends PubSubChannel {
  readonly payload: Uint8Array
  /** For a keyspace notification, the affected key as it is stored. Null for a message that a client published. */
  readonly key: Uint8Array | null
}

/** A request of one node's Redis ports to those of another, or the response with the same `id`. Only the ports read the payload. */
export interface PortMessage {
  readonly type: 'request' | 'response'
  readonly id: number
  readonly payload: Uint8Array
}

export type BusMessage =
  | PortMessage
  /** A `late` message was confirmed to its publisher while the receiver was out of reach. */
  | { readonly type: 'message' | 'late'; readonly message: ChannelMessage }
  /** The sender now has `count` subscribers of this topic. */
  | { readonly type: 'topic'; readonly kind: TopicKind; readonly name: Uint8Array; readonly count: number }
  /**
   * The keyspace notification setting. `events` holds the enabled `keyspaceEvents` bits. `stamp` orders conflicting settings, and the
   * highest wins. It is 0 for the sender's startup setting, and higher for a setting made with `CONFIG SET`.
   */
  | { readonly type: 'events'; readonly stamp: number; readonly events: number }
  /**
   * Confirms that the sender has seen the receiver start the stream with this number, and has finished sending its own full list of topics.
   */
  | { readonly type: 'current'; readonly stream: number }
  /** The sender has dropped confirmed messages for the receiver, because its queue was full. */
  | { readonly type: 'lost' }
  /**
   * Asks on which channels the receiver has published without forwarding, since it sent this heartbeat. The sender's topics before it in
   * the stream cover its first `subscriptions` subscriptions.
   */
  | { readonly type: 'inquiry'; readonly subscriptions: number; readonly heartbeat: number }
  /** Answers the inquiry with the same `subscriptions`. `channels` is null if the sender does not remember all of them. */
  | {
      readonly type: 'skipped'
      readonly subscriptions: number
      readonly channels: readonly PubSubChannel[] | null
    }

export type BusFrame =
  /** The frames of a stream are numbered from 1. A higher `stream` number supersedes all earlier streams. */
  | {
      readonly type: 'bus'
      readonly stream: number
      readonly sequence: number
      readonly busMessages: readonly BusMessage[]
    }
  /** Acknowledges that the sender has processed the receiver's frames up to `sequence`. */
  | { readonly type: 'busAck'; readonly stream: number; readonly sequence: number }
