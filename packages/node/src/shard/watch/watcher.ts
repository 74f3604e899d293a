// One client watch stream, as seen by a shard's leader.
import type { OverloadReason, StreamEnd, WatchFilter, WatchOrigin, WatchProgress } from '@quorate/protocol'

/** Records that are encoded once and sent to all matching watchers. */
export interface RecordBatch {
  readonly bytes: Uint8Array
  /** The number of changes among the records. */
  readonly changes: number
}

/** The reason why a stream ends, with `OVERLOADED` replaced by the specific overload reason. */
export type WatchEnd = Exclude<StreamEnd, 'OVERLOADED'> | OverloadReason

export interface Watcher {
  readonly filter: WatchFilter
  /** False for a client without `FEATURE_LONG_KEYS`, whose stream omits the changes of long keys. */
  readonly readsLongKeys: boolean
  readonly origin: WatchOrigin
  /** Remaining flow control credit, in bytes. */
  readonly credit: number
  readonly hasEnded: boolean
  begun(head: WatchProgress, served: Uint8Array | null): void
  /** Sends the batch, or ends the stream if the client cannot accept more. */
  deliver(batch: RecordBatch): void
  /** Ends the stream and removes the watcher from its shard. Idempotent. */
  end(why: WatchEnd): void
}
