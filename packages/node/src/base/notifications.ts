// The keyspace notifications of one log entry, as a shard hands them to the broker.
import type { ChannelMessage } from '@quorate/protocol'

export interface Notifications {
  /** A script can cause tens of thousands, so each is built only when the broker takes it. */
  readonly messages: Iterable<ChannelMessage>
  readonly count: number
  /** The memory that they take once they are built. */
  readonly bytes: number
}
