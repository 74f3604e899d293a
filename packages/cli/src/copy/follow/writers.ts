// Decides whether a program has written to the source while it was watched (docs/correctness.md, rule 44). This module does no I/O.
//
// Tracking reports an expiry like a write. The source's count of changes tells them apart exactly, but it covers all its keys. If only
// some are followed, a write that leaves no difference can pass for an expiry, such as a single push with its pop.
import { shown } from '../sweep.ts'
import type { KeyUpdate } from './key-updater.ts'
import type { SourceActivity } from './source-activity.ts'

export interface WatchedPeriod {
  readonly before: SourceActivity
  readonly after: SourceActivity
  /** The update of the keys that were reported in between. */
  readonly update: KeyUpdate
  /** The keys that were reported more than once. */
  readonly repeated: ReadonlySet<string>
  /** True if a selected key is a stream. */
  readonly hasStreams: boolean
  /** True if a database that is not followed has keys. Their reports look like those of absent keys. */
  readonly hasOtherDatabases: boolean
  /** True if all keys of the source are followed. */
  readonly isWhole: boolean
}

/** This and `isStill` are false for a source that cannot tell, whose figures are NaN. */
const hasNoFieldExpired = (before: SourceActivity, after: SourceActivity): boolean =>
  after.fieldExpiries === before.fieldExpiries
const isStill = (before: SourceActivity, after: SourceActivity): boolean =>
  after.writes === before.writes && after.savedAt === before.savedAt

/** Returns true if only a comparison can tell whether a reported hash was written, or one of its fields has expired. */
export const mustCompareHashes = (before: SourceActivity, after: SourceActivity): boolean =>
  !hasNoFieldExpired(before, after) && !isStill(before, after)

function writtenHash({ before, after, update }: WatchedPeriod): string | null {
  if (hasNoFieldExpired(before, after)) return update.hash
  return isStill(before, after) ? null : update.unequalHash
}

/** Returns a description of a write, or null. */
export function writerIn(period: WatchedPeriod): string | null {
  const { before, after, update, repeated, hasStreams, hasOtherDatabases, isWhole } = period
  const changed = update.written ?? writtenHash(period)
  if (changed !== null) return `the key ${shown(changed)} has changed`
  if (
    after.groupCreations !== before.groupCreations ||
    (hasStreams && after.streamCalls !== before.streamCalls)
  )
    return 'streams or their groups are in use'
  // A key expires only once, but a hash is reported for each of its fields.
  const mayRepeat = hasOtherDatabases || after.fieldExpiries > before.fieldExpiries
  const [passing] = mayRepeat ? [] : repeated.values().filter((key) => update.absent.has(key))
  if (passing !== undefined) return `the key ${shown(passing)} has come and gone`
  return isWhole && after.writes > before.writes ? 'the source counts further writes' : null
}
