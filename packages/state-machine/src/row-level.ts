// Finds the level that a row of a snapshot needs (docs/correctness.md, rule 46).
import {
  ENTRY_CLASSES_LEVEL,
  levelOfKeys,
  PLAIN_FLAGS_MAX,
  type SnapshotRow,
  VISIBILITY_LEVEL,
} from '@quorate/protocol'
import { decodeSessionRow } from './sessions/session.ts'
import { isUndecided } from './sessions/stored-answer.ts'
import { BadStateError } from './rows/bad-state-error.ts'
import { ENTRY_FORMAT, isFlushRow, rowKind } from './rows/row-kind.ts'

/** The key of a deadline row begins with the deadline. */
const DEADLINE_BYTES = 8

/** Returns the level that a shard's row needs, or 0 if every supported release reads it. */
export function levelOfRow({ kind, key, value }: Omit<SnapshotRow, 'slot' | 'checksum'>): number {
  if (kind === rowKind.entry && (value[0] ?? 0) > ENTRY_FORMAT + PLAIN_FLAGS_MAX) return ENTRY_CLASSES_LEVEL
  if (isFlushRow({ kind, key })) return ENTRY_CLASSES_LEVEL
  if (kind === rowKind.session) return levelOfSession(key, value)
  return levelOfKeys([kind === rowKind.deadline ? key.subarray(DEADLINE_BYTES) : key])
}

/** A malformed row needs no level, because every release refuses it alike. */
function levelOfSession(key: Uint8Array, row: Uint8Array): number {
  try {
    const { answers } = decodeSessionRow(key, row)
    for (const sequence of answers.sequences())
      if (isUndecided(answers.get(sequence))) return VISIBILITY_LEVEL
  } catch (error) {
    if (!(error instanceof BadStateError)) throw error
  }
  return 0
}
