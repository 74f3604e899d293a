// A `set` or `del` with `ifPresent` says that the data has changed, also if it finds nothing that `get` would return.
import {
  type CommandBody,
  isFillLease,
  outdatesMissingEntry,
  type TransactionChange,
} from '@quorate/protocol'
import { type ApplyContext, type HashedKey, putEntry, seenEntry } from './apply-context.ts'
import { contentOf } from '../entries/entry-content.ts'
import type { MaybeEntry } from '../entries/entry.ts'
import { reportChange } from './entry-change.ts'

/** Call it only for an entry that reads miss. Removes a fill lease or a stale value, from which `getOrSet` would serve the old data. */
export function removeIfOutdated(
  write: CommandBody | TransactionChange,
  hashedKey: HashedKey,
  before: MaybeEntry,
  context: ApplyContext,
): void {
  const live = outdatesMissingEntry(write) ? seenEntry(hashedKey.key, before, context) : null
  if (live === null || (contentOf(live.value) === 'placeholder' && !isFillLease(live.value.subarray(1))))
    return
  context.lastVersion += 1
  putEntry(hashedKey, before, null, context)
  reportChange('deleted', hashedKey, before, null, context)
}
