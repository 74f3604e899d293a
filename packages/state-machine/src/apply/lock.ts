// Applies the leader's decision to grant, transfer or delete a lock (docs/internals/locks.md).
import {
  type Answer,
  encodeLockValue,
  encodeValue,
  type LockSection,
  type Result,
  slotOf,
} from '@quorate/protocol'
import { makeEntry } from '../entries/entry.ts'
import { type ApplyContext, getEntry, putEntry, seenEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'

export function applyLock(
  { key, epoch, version, claim, hasExpired }: LockSection,
  context: ApplyContext,
): Answer {
  const { slots, clock } = context
  const hashedKey = { key, hash: context.known.hash(key), slot: slotOf(key) }
  const position = (): Answer['position'] => ({
    epoch: slots.epoch(hashedKey.slot),
    version: context.lastVersion,
    t: clock,
  })
  const applied = (result: Result): Answer => ({ type: 'applied', position: position(), result })
  if (!slots.isServed(hashedKey.slot) || slots.epoch(hashedKey.slot) !== epoch)
    return { type: 'refused', code: 'MOVED', position: position() }
  const before = getEntry(hashedKey, context)
  const found = seenEntry(key, before, context)?.version ?? 0
  if (found !== version)
    return applied({ type: 'lost', version: found, value: null, valueOmitted: found > 0 })
  if (claim === null && found === 0) return applied({ type: 'deleted', existed: false })
  context.lastVersion += 1
  const value = claim === null ? null : encodeValue({ type: 'bytes', bytes: encodeLockValue(claim) })
  const after = value === null ? null : makeEntry(key, value, context.lastVersion, 0, true)
  putEntry(hashedKey, before, after, context)
  reportChange(after !== null ? 'set' : hasExpired ? 'expired' : 'deleted', hashedKey, before, after, context)
  return applied(
    after === null ? { type: 'deleted', existed: true } : { type: 'written', version: after.version },
  )
}
