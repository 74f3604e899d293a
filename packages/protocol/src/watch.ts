// What a client and a shard's leader say to each other about watches (docs/internals/watch.md). A watch has one *stream* for each shard.
import type { ErrorCode } from './errors.ts'
import type { GroupId } from './identity.ts'
import { slotOf, slotOfPrefix } from './slot.ts'
import type { Value } from './value.ts'

/**
 * A place in a shard's history, the same on every replica. The version orders changes. Slots come and go without a version, so the index of
 * the log entry orders them.
 */
export interface WatchPosition {
  readonly version: number
  readonly index: number
}

/** A position up to which a stream has been told everything. */
export interface WatchProgress extends WatchPosition {
  /** The highest number of a move of which the shard had applied a step by then; 0 if none. */
  readonly move: number
}

export const isAfter = (one: WatchPosition, other: WatchPosition): boolean =>
  one.version === other.version ? one.index > other.index : one.version > other.version

export interface WatchFilter {
  /** The key, or the prefix, which may be empty. */
  readonly key: Uint8Array
  readonly isPrefix: boolean
  /** Changes that only prolong a time to live are wanted, too. */
  readonly renewals: boolean
}

/** Returns the slot of all keys that the filter lets through; null if they may be in any slot. */
export const slotOfFilter = ({ key, isPrefix }: WatchFilter): number | null =>
  isPrefix ? slotOfPrefix(key) : slotOf(key)

/** Where a stream begins. */
export type WatchOrigin =
  | { readonly type: 'now' }
  | ({ readonly type: 'after' } & WatchPosition)
  /** Before the first slot came: for a shard that is newer than the watch. */
  | { readonly type: 'birth' }
  /** Before this move brings the filter's only slot. */
  | { readonly type: 'arrival'; readonly move: number }

export type RemovalReason = 'deleted' | 'expired' | 'evicted'

export type WatchedChange = WatchPosition &
  (
    | { readonly type: 'set'; readonly key: Uint8Array; readonly value: Value; readonly expiresAt: number }
    | { readonly type: 'gone'; readonly key: Uint8Array; readonly why: RemovalReason }
  )

/** The shard serves these slots from here on (`arrived`), or up to here (`left`). */
export interface WatchedMove extends WatchPosition {
  readonly type: 'arrived' | 'left'
  readonly move: number
  /** The shard that the slots come from or go to: the shard itself if a move is undone, 0 if the node does not know it. */
  readonly other: GroupId
  /** The source's version counter when it had frozen the slots; 0 unless they arrive from another shard. */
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
      /** The node ends the stream with `more` once it has sent so many bytes. */
      readonly credit: number
    }
  | { readonly type: 'unwatch'; readonly stream: number }

/**
 * Why a stream has ended. `more`: ask again from where you are. `gap`: the window does not reach back so far. `full`: the node has
 * `limits.watchStreams` streams.
 */
export type StreamEnd = 'more' | 'gap' | 'full' | ErrorCode

/** From node to client. */
export type WatchNotice =
  /** The node leads the shard, and `head` is at or after every write that was acknowledged before the client asked. */
  | {
      readonly type: 'begun'
      readonly stream: number
      readonly head: WatchProgress
      /** The slots that the shard serves at `head`, as a bitmap: only for a stream of all slots that begins `now`. */
      readonly served: Uint8Array | null
    }
  /** The records up to `upTo` that the stream has not had yet. They never end within a `transact`. `t` is the leader's log time. */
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
  /** A sign of life. Each position holds for all streams of its shard on this connection that have begun and not ended. */
  | { readonly type: 'progress'; readonly shards: readonly (WatchProgress & { readonly group: GroupId })[] }
