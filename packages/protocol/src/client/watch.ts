// The watch messages between a client and a shard's leader (docs/internals/watch.md). A watch has one *stream* for each shard.
import type { ErrorCode } from '../errors/errors.ts'
import type { GroupId } from '../identity.ts'
import { slotOf, slotOfPrefix } from '../keys/slot.ts'
import type { Value } from '../values/value.ts'

/**
 * A position in a shard's history, identical on every replica. Changes are ordered by `version`. Slot moves do not get a version, so the
 * log `index` breaks ties.
 */
export interface WatchPosition {
  readonly version: number
  readonly index: number
}

/** The position up to which a stream has received every change. */
export interface WatchProgress extends WatchPosition {
  /** The id of the latest slot move for which the shard had applied a step at this position, or 0 if there was none. */
  readonly move: number
}

export const isAfter = (one: WatchPosition, other: WatchPosition): boolean =>
  one.version === other.version ? one.index > other.index : one.version > other.version

export interface WatchFilter {
  /** The key, or the prefix, which may be empty. */
  readonly key: Uint8Array
  readonly isPrefix: boolean
  /** Whether to also report changes that only extend a ttl. */
  readonly renewals: boolean
  /**
   * Reports every change as `deleted`, and so without its value. A frame may then end within a transaction. It requires a node with
   * `FEATURE_CLIENT_TRACKING`.
   */
  readonly keysOnly?: boolean
}

/** Returns the single slot of all keys that match the filter, or null if they may be in any slot. */
export const slotOfFilter = ({ key, isPrefix }: WatchFilter): number | null =>
  isPrefix ? slotOfPrefix(key) : slotOf(key)

/** The starting point of a stream. */
export type WatchOrigin =
  | { readonly type: 'now' }
  | ({ readonly type: 'after' } & WatchPosition)
  /** Starts before the shard received its first slot. Used for shards that were created after the watch began. */
  | { readonly type: 'birth' }
  /** For a filter that covers a single slot: starts just before the slot arrived at this shard in the given move. */
  | { readonly type: 'arrival'; readonly move: number }

export type RemovalReason = 'deleted' | 'expired' | 'evicted'

export type WatchedChange = WatchPosition &
  (
    | { readonly type: 'set'; readonly key: Uint8Array; readonly value: Value; readonly expiresAt: number }
    | { readonly type: 'gone'; readonly key: Uint8Array; readonly why: RemovalReason }
  )

/** Records that the shard started (`arrived`) or stopped (`left`) serving these slots at this position. */
export interface WatchedMove extends WatchPosition {
  readonly type: 'arrived' | 'left'
  readonly move: number
  /** The other shard in the move. It is this shard's own id if the move was undone, and 0 if unknown. */
  readonly other: GroupId
  /** The source's version counter at the time it froze the slots; 0 unless the slots arrive from another shard. */
  readonly sourceVersion: number
  readonly slots: readonly number[]
}

export type WatchRecord = WatchedChange | WatchedMove

/** From client to node. `stream` is the client's number for the stream, unique on its connection. */
export type WatchRequest =
  | {
      readonly type: 'watch'
      readonly stream: number
      readonly group: GroupId
      readonly filter: WatchFilter
      readonly origin: WatchOrigin
      /** Flow control: the node ends the stream with `more` after sending this many bytes. */
      readonly credit: number
    }
  | { readonly type: 'unwatch'; readonly stream: number }

/**
 * Why a stream ended:
 * - `more`: the flow control credit is used up, so the client should resume from its current position.
 * - `gap`: the requested position is older than the retained history.
 * - `full`: the node has reached `limits.watchStreams`.
 */
export type StreamEnd = 'more' | 'gap' | 'full' | ErrorCode

/** From node to client. */
export type WatchNotice =
  /** The stream has started. The node leads the shard, and `head` covers every write that was acknowledged before the client's request. */
  | {
      readonly type: 'begun'
      readonly stream: number
      readonly head: WatchProgress
      /** A bitmap of the slots that the shard serves at `head`. Present only if the stream covers all slots and its origin is `now`. */
      readonly served: Uint8Array | null
    }
  /** The stream's new records, up to `upTo`. Only `keysOnly` splits a `transact` across frames. `t` is the leader's log clock. */
  | {
      readonly type: 'changes'
      readonly stream: number
      readonly upTo: WatchProgress
      readonly t: number
      readonly records: readonly WatchRecord[]
    }
  | {
      readonly type: 'ended'
      readonly stream: number
      readonly why: StreamEnd
      readonly leader: string | null
    }
  /** A keepalive. Each shard's position applies to all active streams of that shard on this connection. */
  | { readonly type: 'progress'; readonly shards: readonly (WatchProgress & { readonly group: GroupId })[] }
