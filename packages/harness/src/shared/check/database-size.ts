// Counts the bytes of a pinned database that its quota bounds. The stored replies of large programs are admitted beyond the quota
// (docs/internals/programs.md, "Replies"), so they are left out.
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

/** `entries` are all entries of the database's slot. */
export function bytesWithoutReplies(entries: readonly StagedEntry[]): number {
  const replies = new Set(entries.filter((entry) => beginsReply(entry)).map((entry) => idOf(entry)))
  return entries
    .filter((entry) => entry.pinned && !replies.has(idOf(entry)))
    .reduce((sum, { key, value }) => sum + key.length + valueLength(value) + ENTRY_OVERHEAD_BYTES, 0)
}
