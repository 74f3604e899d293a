// Tells the stored replies of large programs from the entries that the limit of a shard or the quota of a pinned database bounds. The
// replies have a bound of their own (docs/internals/eviction.md, "Stored replies").
import { collectionIdOf, isCollectionKey, type StagedEntry, valueLength } from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '@quorate/state-machine'

/** The first page of a stored reply begins with these bytes. */
const REPLY_MARK = Buffer.from('\u00C1quorate reply', 'latin1')
/** A reply that may be dropped early has a page with these bytes. */
const DROPPABLE_MARK = Buffer.from('\u00C1may drop', 'latin1')
const ROOM_FRACTION = 0.25

export interface ReplySize {
  readonly bytes: number
  readonly mayDrop: boolean
}

const idOf = ({ key }: StagedEntry): string | null =>
  isCollectionKey(key) ? Buffer.from(collectionIdOf(key)).toString('hex') : null

const hasMark = ({ key, value }: StagedEntry, mark: Buffer): boolean =>
  isCollectionKey(key) && value.type === 'bytes' && mark.equals(value.bytes.subarray(0, mark.length))

export const bytesOf = (entries: readonly StagedEntry[]): number =>
  entries.reduce((sum, { key, value }) => sum + key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES, 0)

export const totalOf = (replies: readonly ReplySize[]): number =>
  replies.reduce((sum, { bytes }) => sum + bytes, 0)

/** Returns the stored replies among all entries of one slot. */
export function repliesIn(entries: readonly StagedEntry[]): ReplySize[] {
  return entries
    .filter((entry) => hasMark(entry, REPLY_MARK))
    .map((header) => entries.filter((entry) => idOf(entry) === idOf(header)))
    .map((rows) => ({ bytes: bytesOf(rows), mayDrop: rows.some((row) => hasMark(row, DROPPABLE_MARK)) }))
}

/** Returns true if the replies that may be dropped fit into the room, and the others into the room and one quota. */
export function areWithinBound(replies: readonly ReplySize[], quotaBytes: number): boolean {
  return [true, false].every((mayDrop) => {
    const some = replies.filter((reply) => reply.mayDrop === mayDrop)
    const roomBytes = Math.max(quotaBytes * ROOM_FRACTION, ...some.map(({ bytes }) => bytes))
    return totalOf(some) <= roomBytes + (mayDrop ? 0 : quotaBytes)
  })
}
