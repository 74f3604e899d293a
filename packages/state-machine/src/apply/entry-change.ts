// Reports the changes that a log entry made, for watchers and keyspace notifications. The report is built only if the host requests it.
import { deadlineSummaryAt, isCollectionKey } from '@quorate/protocol'
import { contentOf } from '../entries/entry-content.ts'
import type { EntryFields } from '../entries/entry.ts'
import type { EntryChange } from '../replicated-state.ts'
import { type ApplyContext, type HashedKey, unlessFlushed } from './apply-context.ts'

function expiresWithLastField({ value }: EntryFields): boolean {
  const summary = deadlineSummaryAt(value, 1)
  return summary !== null && summary.last < summary.own
}

/**
 * Reports the change that was just made, whose version is `context.lastVersion`. `firstVersion` is the version of the first change in the
 * same transaction or program.
 */
export function reportChange(
  kind: EntryChange['kind'],
  { key, slot }: HashedKey,
  stored: EntryFields | null,
  after: EntryFields | null,
  context: ApplyContext,
  firstVersion: number = context.lastVersion,
): void {
  if (context.changes === null) return
  const before = unlessFlushed(key, stored, context)
  const changes = isCollectionKey(key) ? context.pageChanges : context.changes
  changes.push({
    kind,
    key,
    slot,
    version: context.lastVersion,
    value: after?.value ?? null,
    deadline: after?.deadline ?? 0,
    before: before === null ? 'nothing' : contentOf(before.value),
    after: after === null ? 'nothing' : contentOf(after.value),
    deadlineBefore: before?.deadline ?? 0,
    ...(before !== null && expiresWithLastField(before) ? { wasDeadlineOfField: true } : null),
    joinsPrevious: (changes.at(-1)?.version ?? 0) >= firstVersion,
  })
}
