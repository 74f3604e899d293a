// Counts how far a group has read, by the rules of Redis 7.4. XDEL and XGROUP SETID can make the count unknown.
import type { Stream, StreamId } from '../stream.ts'
import type { DeliveryProgress } from './layout.ts'

/** Returns the progress of a group after the entry has been delivered to it. */
export function progressAfter(
  stream: Stream,
  { lastDeliveredId, entriesRead }: DeliveryProgress,
  id: StreamId,
): DeliveryProgress {
  // A trim may have removed entries that the group has not read.
  if (entriesRead !== null && lastDeliveredId >= stream.firstId && !hasGapFrom(stream, lastDeliveredId))
    return { lastDeliveredId: id, entriesRead: entriesRead + 1n }
  return { lastDeliveredId: id, entriesRead: entriesAddedUpTo(stream, id) }
}

/** Returns the number of entries that the group has yet to read, or null if that is unknown. */
export function lagOf(stream: Stream, { lastDeliveredId, entriesRead }: DeliveryProgress): bigint | null {
  const { firstId, maxDeletedId, tree } = stream
  if (tree.length === 0 || (lastDeliveredId < firstId && maxDeletedId < firstId)) return BigInt(tree.length)
  const isExact = entriesRead !== null && !hasGapFrom(stream, lastDeliveredId)
  const read = isExact ? entriesRead : entriesAddedUpTo(stream, lastDeliveredId)
  return read === null ? null : stream.entriesAdded - read
}

/** Returns true if XDEL has removed an entry at or after the id. */
const hasGapFrom = ({ maxDeletedId }: Stream, id: StreamId): boolean =>
  maxDeletedId !== 0n && maxDeletedId >= id

/** The count is known only at the two ends of the stream. */
function entriesAddedUpTo(stream: Stream, id: StreamId): bigint | null {
  const { entriesAdded, lastId, maxDeletedId, tree } = stream
  if (entriesAdded === 0n) return 0n
  if (id > lastId) return null
  if (tree.length === 0) return entriesAdded
  if (id !== 0n && id < maxDeletedId) return null
  if (id === lastId) return entriesAdded
  if (id > stream.firstId || hasGapFrom(stream, stream.firstId)) return null
  return entriesAdded - BigInt(tree.length) + (id === stream.firstId ? 1n : 0n)
}
