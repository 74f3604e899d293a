// Removes expired entries in (deadline, key) order (docs/internals/time.md). Each removal is a separate change with its own version.
import { type ApplyContext, putIndexedEntry, viewEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'
import { assert, failInvariant } from '../assert.ts'
import { isExpired } from '../entries/entry.ts'
import { type ExpiringKey, expiringKey } from './prepared-entry.ts'

/** `prepared` holds the keys as `prefetch` found them, which spares converting and hashing them again. */
export function sweep(limit: number, prepared: readonly ExpiringKey[], context: ApplyContext): void {
  const { clock, deadlines } = context
  const found = deadlines.expired(clock, limit)
  assert(
    found !== null,
    `group ${context.group}: a sweep of ${limit} entries goes past the prefetched deadlines`,
  )
  for (const [at, text] of found.entries()) {
    // The lists differ if an earlier section of the log entry has removed an expired key.
    const hashedKey = prepared[at]?.text === text ? prepared[at] : expiringKey(text, context.known)
    const { deadline } = hashedKey
    const before = viewEntry(hashedKey, context)
    if (before === null || !isExpired(before.deadline, clock))
      failInvariant(`group ${context.group}: indexed deadline ${deadline} has no matching entry`)
    context.lastVersion += 1
    if (!context.slots.flushes.hides(hashedKey.key, before))
      context.removals.push({
        cause: 'expired',
        slotEpoch: context.slots.epoch(hashedKey.slot),
        version: context.lastVersion,
        removedVersion: before.version,
        deadline,
        key: hashedKey.key,
      })
    // Report the change first, because the removal may free the memory of the value.
    reportChange('expired', hashedKey, before, null, context)
    deadlines.removeFirst(text)
    putIndexedEntry(hashedKey, before, null, context)
  }
}
