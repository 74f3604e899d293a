// Evicts the entries that the leader chose (docs/internals/eviction.md). An entry is removed only if its version has not changed
// since it was chosen, so that a newer write survives.
//
// The leader frees flushed entries in the same way, but their removal is no eviction. The last victim is the flush itself, named by the
// database's prefix and the version of the flush (docs/internals/flush.md).
import { type EvictSection, keyKindOf, pinnedDatabaseOf, slotOf } from '@quorate/protocol'
import { type ShardEntry, entryValue } from '../entries/entry.ts'
import { type ApplyContext, putEntry, viewEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'

export function evict({ victims, inDatabases }: EvictSection, context: ApplyContext): void {
  for (const { key, version } of victims) {
    const hashedKey = { key, hash: context.known.hash(key), slot: slotOf(key) }
    // This shard must not modify slots that have moved away or are still arriving.
    if (!context.slots.isServed(hashedKey.slot)) continue
    const { flushes } = context.slots
    if (flushes.of(hashedKey.slot)?.version === version) flushes.end(hashedKey.slot)
    const before = viewEntry(hashedKey, context)
    if (before === null || before.version !== version) continue
    // Pages and owner records have no database prefix, so they stay pinned.
    if (before.pinned && (inDatabases !== true || pinnedDatabaseOf(key) === undefined)) continue
    const isEviction = !flushes.hides(key, before)
    if (isEviction && isLastingQueue(key, before)) context.counts.queueEvictions += 1
    context.lastVersion += 1
    if (isEviction)
      context.removals.push({
        cause: 'evicted',
        slotEpoch: context.slots.epoch(hashedKey.slot),
        version: context.lastVersion,
        removedVersion: version,
        deadline: before.deadline,
        // Copy the key, because the payload's buffer will be reused.
        key: key.slice(),
      })
    // Report the change first, because the removal may free the memory of the value.
    reportChange('evicted', hashedKey, before, null, context)
    putEntry(hashedKey, before, null, context)
    if (isEviction) context.policy.evicted(hashedKey.hash, version)
  }
}

/** Lists and streams without a deadline usually hold jobs or events, whose loss an operator should hear of. */
function isLastingQueue(key: Uint8Array, entry: ShardEntry): boolean {
  if (entry.deadline !== 0) return false
  const kind = keyKindOf(key, entryValue(entry))
  return kind === 'list' || kind === 'stream'
}
