// Counts the bytes that the limit of a shard or the quota of a pinned database bounds. The stored replies of large programs are admitted
// beyond both (docs/internals/programs.md, "Replies"), so they are left out.
import { collectionIdOf, isCollectionKey, type StagedEntry, valueLength } from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '@quorate/state-machine'

/** The first page of a stored reply begins with these bytes. */
const REPLY_MARK = Buffer.from('\u00C1quorate reply', 'latin1')

const idOf = ({ key }: StagedEntry): string | null =>
  isCollectionKey(key) ? Buffer.from(collectionIdOf(key)).toString('hex') : null

const beginsReply = ({ key, value }: StagedEntry): boolean =>
  isCollectionKey(key) &&
  value.type === 'bytes' &&
  REPLY_MARK.equals(value.bytes.subarray(0, REPLY_MARK.length))

const bytesOf = (entries: readonly StagedEntry[]): number =>
  entries.reduce((sum, { key, value }) => sum + key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES, 0)

/** Returns the size of the stored replies among all entries of one slot. */
export function replyBytes(entries: readonly StagedEntry[]): number {
  const replies = new Set(entries.filter((entry) => beginsReply(entry)).map((entry) => idOf(entry)))
  return bytesOf(entries.filter((entry) => replies.has(idOf(entry))))
}

/** `entries` are all entries of the database's slot. */
export function bytesWithoutReplies(entries: readonly StagedEntry[]): number {
  const pinned = entries.filter((entry) => entry.pinned)
  return bytesOf(pinned) - replyBytes(pinned)
}
