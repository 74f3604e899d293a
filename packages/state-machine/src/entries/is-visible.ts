// Says whether a stored entry still exists for commands, reads, listings and copies.
import type { Flushes } from '../slots/flushes.ts'
import { type EntryFields, isExpired } from './entry.ts'

/** Returns false if the entry has expired by the log time `t`, or is flushed. It then stays in the totals and the indexes until it is removed. */
export const isVisible = (
  key: Uint8Array,
  entry: Pick<EntryFields, 'version' | 'value' | 'deadline'>,
  t: number,
  flushes: Pick<Flushes, 'hides'>,
): boolean => !isExpired(entry.deadline, t) && !flushes.hides(key, entry)
