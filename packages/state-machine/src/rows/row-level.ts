// Finds the level that a row of a snapshot needs (docs/correctness.md, rule 46).
import { ENTRY_CLASSES_LEVEL, levelOfKeys, PLAIN_FLAGS_MAX, type SnapshotRow } from '@quorate/protocol'
import { ENTRY_FORMAT, isFlushRow, rowKind } from './row-kind.ts'

/** The key of a deadline row begins with the deadline. */
const DEADLINE_BYTES = 8

/** Returns the level that a shard's row needs, or 0 if every supported release reads it. */
export function levelOfRow({ kind, key, value }: Omit<SnapshotRow, 'slot' | 'checksum'>): number {
  if (kind === rowKind.entry && (value[0] ?? 0) > ENTRY_FORMAT + PLAIN_FLAGS_MAX) return ENTRY_CLASSES_LEVEL
  if (isFlushRow({ kind, key })) return ENTRY_CLASSES_LEVEL
  return levelOfKeys([kind === rowKind.deadline ? key.subarray(DEADLINE_BYTES) : key])
}
