// An entry as a draft holds it. Its value may be an object that produces its bytes only on demand.
import { type Value, valueLength } from '@quorate/protocol'
import { HeadValue } from './formats/head.ts'
import { EditedValue } from './formats/edited-value.ts'

/** Immutable, including the bytes of the value. */
export interface DraftEntry {
  readonly value: Value
  /** On the log clock; 0 if the entry never expires. */
  readonly expiresAt: number
  readonly pinned: boolean
  /** True if this program pinned the entry because it looks like a lock. */
  readonly isNewLock?: boolean
}

/** Gives all written entries one shape. V8 converted each entry of another shape when the draft first read it, which took a microsecond. */
export const draftEntry = (
  value: Value,
  expiresAt: number,
  pinned: boolean,
  isNewLock = false,
): DraftEntry => ({
  value,
  expiresAt,
  pinned,
  isNewLock,
})

/** `valueLength` counts one byte for the type of a value. */
const TAG_LENGTH = 1

export const isLazy = (value: Value): value is HeadValue | EditedValue =>
  value instanceof HeadValue || value instanceof EditedValue

/** Returns a plain value, so that no object leaves its draft. */
export const plainValueOf = (value: Value): Value =>
  isLazy(value) ? { type: 'bytes', bytes: value.bytes } : value

export function sizeOf(entry: DraftEntry | null | undefined): number {
  if (entry === undefined || entry === null) return 0
  return isLazy(entry.value) ? TAG_LENGTH + entry.value.length : valueLength(entry.value)
}

/** Returns 0 unless the program has changed the value in places. */
export const editedSizeOf = (entry: DraftEntry | null | undefined): number =>
  entry?.value instanceof EditedValue ? TAG_LENGTH + entry.value.length : 0

/** Returns a value that has the same type, and whose bytes cost nothing to read. */
export const sampleOf = (value: Value): Value => (value instanceof EditedValue ? EMPTY_STRING : value)

const EMPTY_STRING: Value = { type: 'bytes', bytes: Uint8Array.of(0xa0) }
