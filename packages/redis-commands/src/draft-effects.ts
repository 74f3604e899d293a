// Turns the changed rows of a draft into effects, and gives each entry its class (docs/internals/eviction.md, "Classes").
import {
  type Effect,
  type EntryClass,
  isCollectionHead,
  KEPT_BYTES_MAX,
  keptIfSmall,
  pageBytesAt,
  type Value,
  withOwnDeadline,
} from '@quorate/protocol'
import { plainValueOf } from './draft-entry.ts'
import type { Row } from './draft-rows.ts'
import { EditedValue } from './formats/edited-value.ts'
import { HeadValue } from './formats/head.ts'

/** Returns the class that the row has with this value. A program that does not replace the value leaves the class as it is. */
function classOf({ entryClass, earlierValue, earlierClass }: Row, value: Value): EntryClass | undefined {
  if (value === earlierValue) return earlierClass
  if (entryClass !== 'keptIfSmall') return entryClass
  // A collection is small while its head holds all its members.
  if (value instanceof HeadValue) return value.pageBytes === 0 ? 'kept' : undefined
  if (value instanceof EditedValue) return value.length <= KEPT_BYTES_MAX ? 'kept' : undefined
  if (value.type === 'integer' || !isCollectionHead(value.bytes)) return keptIfSmall(value)
  return pageBytesAt(value.bytes) === 0 ? 'kept' : undefined
}

/** Called when a later program of a lane first uses the row. It must find the class that a commit of the earlier programs would store. */
export function continueRow(row: Row, program: number): void {
  const { written } = row
  if (written === null) row.earlierClass = undefined
  else if (written !== undefined && written.value !== row.stored?.value)
    row.earlierClass = classOf(row, written.value)
  row.earlierValue = written === null ? null : written?.value
  row.entryClass = undefined
  row.program = program
}

/** A command that reads a kept entry and then changes it, such as INCR or SET with XX, leaves it kept. */
export function inheritClass(row: Row): void {
  if (row.earlierClass === 'kept' && row.written?.value === row.earlierValue) row.entryClass ??= 'keptIfSmall'
}

/** Throws for an entry that would have expired at `now`, which only a head that a client has made up can cause. */
export function effectsOf(changed: readonly Row[], now: number): Effect[] {
  const effects: Effect[] = []
  for (const row of changed) {
    const { key, stored, written = null } = row
    if (written === null) {
      if (stored !== null) effects.push({ op: 'delete', key })
      continue
    }
    const { pinned } = written
    const plain = plainValueOf(written.value)
    const head = plain.type === 'bytes' ? withOwnDeadline(written.expiresAt, plain.bytes) : null
    const expiresAt = head?.deadline ?? written.expiresAt
    if (head !== null && expiresAt !== 0 && expiresAt <= now)
      throw new Error('the value is the head of an expired hash')
    // Each written row has an effect, even if it ends with the bytes and the deadline that it had, because WATCH sees only a new version.
    // Values are compared by identity, so only a row whose value was never replaced gets the short effect.
    if (head === null && written.value === stored?.value && pinned === stored.pinned)
      effects.push({ op: 'expire', key, expiresAt })
    else {
      const value: Value = head === null ? plain : { type: 'bytes', bytes: head.bytes }
      const entryClass = classOf(row, written.value)
      effects.push(
        written.value === row.counted
          ? { op: 'put', key, value, expiresAt, pinned, entryClass, isCounted: true }
          : { op: 'put', key, value, expiresAt, pinned, entryClass },
      )
    }
  }
  return effects
}
