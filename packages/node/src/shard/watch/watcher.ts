// One stream of a client, as a shard's leader sees it.
import type { OverloadReason, StreamEnd, WatchFilter, WatchOrigin, WatchProgress } from '@quorate/protocol'

/** Encoded records, for all watchers that want them. */
export interface Batch {
  readonly bytes: Uint8Array
  /** The number of changes among the records. */
  readonly changes: number
}

/** Why a stream ends, with the reason in place of `OVERLOADED`. */
export type WatchEnd = Exclude<StreamEnd, 'OVERLOADED'> | OverloadReason

export interface Watcher {
  readonly filter: WatchFilter
  readonly origin: WatchOrigin
  /** Bytes that the client still takes. */
  readonly credit: number
  readonly hasEnded: boolean
  begun(head: WatchProgress, served: Uint8Array | null): void
  /** Sends the batch, or ends the stream if the client takes no more. */
  deliver(batch: Batch): void
  /** Ends the stream, unless it has ended, and makes the watcher leave its shard. */
  end(why: WatchEnd): void
}
