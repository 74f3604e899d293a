// Turns the changed rows of a draft into effects, and gives each entry its class (docs/internals/eviction.md, "Classes").
import {
  type Effect,
  type EntryClass,
  isCollectionHead,
  keptIfSmall,
  pageBytesAt,
  type Value,
} from '@quorate/protocol'
import { plainValueOf } from './draft-entry.ts'
import type { Row } from './draft-rows.ts'

function classOf({ entryClass }: Row, value: Value): EntryClass | undefined {
  if (entryClass !== 'keptIfSmall') return entryClass
  if (value.type === 'integer' || !isCollectionHead(value.bytes)) return keptIfSmall(value)
  // A collection is small while its head holds all its members.
  return pageBytesAt(value.bytes) === 0 ? 'kept' : undefined
}

export function effectsOf(changed: readonly Row[]): Effect[] {
  const effects: Effect[] = []
  for (const row of changed) {
    const { key, stored, written = null } = row
    if (written === null) {
      if (stored !== null) effects.push({ op: 'delete', key })
      continue
    }
    const { expiresAt, pinned } = written
    // Each written row has an effect, even if it ends with the bytes and the deadline that it had, because WATCH sees only a new version.
    // Values are compared by identity, so only a row whose value was never replaced gets the short effect.
    if (written.value === stored?.value && pinned === stored.pinned)
      effects.push({ op: 'expire', key, expiresAt })
    else {
      const value = plainValueOf(written.value)
      const entryClass = classOf(row, value)
      effects.push(
        written.value === row.counted
          ? { op: 'put', key, value, expiresAt, pinned, entryClass, isCounted: true }
          : { op: 'put', key, value, expiresAt, pinned, entryClass },
      )
    }
  }
  return effects
}
