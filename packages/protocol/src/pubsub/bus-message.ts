// Pub/sub between nodes: each node sends each peer one stream of posts (docs/internals/pubsub.md).

/** A subscription names a channel, a pattern of channels, or a channel of `SPUBLISH`, which no pattern matches. */
export const topicKinds = ['channel', 'pattern', 'sharded'] as const
export type TopicKind = (typeof topicKinds)[number]

/** A channel or a pattern: room for the longest key after `__keyspace@15__:`. */
export const TOPIC_BYTES_MAX = 2_048

export interface ChannelMessage {
  readonly kind: Exclude<TopicKind, 'pattern'>
  readonly channel: Uint8Array
  readonly payload: Uint8Array
  /** The stored key that a keyspace notification is about; null for a client's message. */
  readonly key: Uint8Array | null
}

export type BusMessage =
  | { readonly type: 'message'; readonly message: ChannelMessage }
  /** The sender now has `count` subscribers of this topic. */
  | { readonly type: 'topic'; readonly kind: TopicKind; readonly name: Uint8Array; readonly count: number }
  /** Bits of `keyspaceEvents`. With stamp 0, the sender's own setting. Otherwise a `CONFIG SET`, and the highest stamp wins. */
  | { readonly type: 'events'; readonly stamp: number; readonly events: number }
  /** The sender has seen this stream of the receiver begin, and the posts before this post name all its topics. */
  | { readonly type: 'current'; readonly stream: number }

export type BusFrame =
  /** The frames of a stream count from 1. A higher `stream` ends the streams before it. */
  | {
      readonly type: 'bus'
      readonly stream: number
      readonly sequence: number
      readonly busMessages: readonly BusMessage[]
    }
  /** The sender has carried out the receiver's frames up to `sequence`. */
  | { readonly type: 'busAck'; readonly stream: number; readonly sequence: number }
