// Splits watch records into batches, one per frame.
import { encodeWatchBatch, WATCH_RECORDS_BYTES_MAX, type WatchProgress } from '@quorate/protocol'
import type { RecordBatch } from './watcher.ts'
import type { HistoryChange } from './history-change.ts'
import type { HistoryMove, HistoryRecord } from './history-window.ts'

/** A batch is complete once it reaches this size. A change is never split, and a `transact` only for watchers with `keysOnly`. */
const BATCH_BYTES = 65_536

export const isSameTransact = (one: HistoryRecord | undefined, other: HistoryRecord | undefined): boolean =>
  one?.type === 'change' && other?.type === 'change' && one.transactionVersion === other.transactionVersion

/**
 * Returns at least one batch, and the last batch reports progress up to `upTo`. Returns null if a `transact` or a Redis program has
 * changed more megabytes of values than fit in a frame, or if a record is a flush.
 */
export function batchesOf(
  records: readonly HistoryRecord[],
  upTo: WatchProgress,
  t: number,
  encode: (kept: HistoryChange | HistoryMove) => Uint8Array,
  keysOnly: boolean,
): RecordBatch[] | null {
  const batches: RecordBatch[] = []
  let encoded: Uint8Array[] = []
  let [bytes, changes] = [0, 0]
  for (const [at, kept] of records.entries()) {
    if (kept.type === 'flush') return null
    const record = keysOnly && kept.type === 'change' ? kept.encodedKey() : encode(kept)
    encoded.push(record)
    bytes += record.length
    if (kept.type === 'change') changes += 1
    if (bytes > WATCH_RECORDS_BYTES_MAX) return null
    const next = records[at + 1]
    if (next === undefined || bytes < BATCH_BYTES || (!keysOnly && isSameTransact(kept, next))) continue
    batches.push({ bytes: encodeWatchBatch(kept, t, encoded), changes })
    encoded = []
    bytes = 0
    changes = 0
  }
  return [...batches, { bytes: encodeWatchBatch(upTo, t, encoded), changes }]
}
