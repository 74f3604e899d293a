// Evicts the entries that the leader chose (docs/internals/eviction.md). An entry is removed only if its version has not changed
// since it was chosen, so that a newer write survives.
import { slotOf, type Victim } from '@quorate/protocol'
import { type ApplyContext, getEntry, putEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'

export function evict(victims: readonly Victim[], context: ApplyContext): void {
  for (const { key, version } of victims) {
    const hashedKey = { key, hash: context.known.hash(key), slot: slotOf(key) }
    // This shard must not modify slots that have moved away or are still arriving.
    if (!context.slots.isServed(hashedKey.slot)) continue
    const before = getEntry(hashedKey, context)
    if (before === null || before.version !== version || before.pinned) continue
    context.lastVersion += 1
    context.removals.push({
      cause: 'evicted',
      slotEpoch: context.slots.epoch(hashedKey.slot),
      version: context.lastVersion,
      removedVersion: version,
      deadline: before.deadline,
      // Copy the key, because the payload's buffer will be reused.
      key: key.slice(),
    })
    putEntry(hashedKey, before, null, context)
    context.policy.evicted(hashedKey.hash, version)
    reportChange('evicted', hashedKey, before, null, context)
  }
}
