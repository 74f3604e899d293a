// Removes expired entries in (deadline, key) order (docs/internals/time.md). Each removal is a separate change with its own version.
import { slotOf } from '@quorate/protocol'
import { type ApplyContext, getEntry, putEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'
import { assert } from '../assert.ts'
import { isExpired } from '../entries/entry.ts'
import { keyFromName } from '../entries/key-name.ts'

export function sweep(limit: number, context: ApplyContext): void {
  const { clock, deadlines } = context
  const found = deadlines.expired(clock, limit)
  assert(
    found !== null,
    `group ${context.group}: a sweep of ${limit} entries goes past the prefetched deadlines`,
  )
  for (const { name, deadline } of found) {
    const key = keyFromName(name)
    const hashedKey = { key, hash: context.known.hash(key), slot: slotOf(key) }
    const before = getEntry(hashedKey, context)
    assert(
      before !== null && isExpired(before.deadline, clock),
      `group ${context.group}: indexed deadline ${deadline} has no matching entry`,
    )
    context.lastVersion += 1
    context.removals.push({
      cause: 'expired',
      slotEpoch: context.slots.epoch(hashedKey.slot),
      version: context.lastVersion,
      removedVersion: before.version,
      deadline,
      key,
    })
    putEntry(hashedKey, before, null, context)
    reportChange('expired', hashedKey, before, null, context)
  }
}
