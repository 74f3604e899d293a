// Counts how far a group has read, by the rules of Redis 7.0. XDEL and XGROUP SETID can make the count unknown.
import type { Stream, StreamId } from '../stream.ts'
import type { DeliveryProgress } from './layout.ts'

/** Returns the progress of a group after the entry has been delivered to it. */
export function progressAfter(
  stream: Stream,
  { entriesRead }: DeliveryProgress,
  id: StreamId,
): DeliveryProgress {
  if (entriesRead !== null && !hasGapFrom(stream, id))
    return { lastDeliveredId: id, entriesRead: entriesRead + 1n }
  return { lastDeliveredId: id, entriesRead: entriesAddedUpTo(stream, id) }
}

/** Returns the number of entries that the group has yet to read, or null if that is unknown. */
export function lagOf(stream: Stream, { lastDeliveredId, entriesRead }: DeliveryProgress): bigint | null {
  if (stream.entriesAdded === 0n) return 0n
  const isExact = entriesRead !== null && !hasGapFrom(stream, lastDeliveredId)
  const read = isExact ? entriesRead : entriesAddedUpTo(stream, lastDeliveredId)
  return read === null ? null : stream.entriesAdded - read
}

/** Returns true if XDEL has removed an entry at or after the id, and an earlier entry remains. */
const hasGapFrom = (stream: Stream, id: StreamId): boolean =>
  stream.tree.length > 0 &&
  stream.maxDeletedId !== 0n &&
  stream.maxDeletedId >= id &&
  stream.maxDeletedId >= stream.firstId

/** The count is known only at the two ends of the stream. */
function entriesAddedUpTo(stream: Stream, id: StreamId): bigint | null {
  const { entriesAdded, lastId, tree } = stream
  if (entriesAdded === 0n) return 0n
  if (id > lastId) return null
  if (id === lastId || tree.length === 0) return entriesAdded
  if (id > stream.firstId || hasGapFrom(stream, 0n)) return null
  return entriesAdded - BigInt(tree.length) + (id === stream.firstId ? 1n : 0n)
}
