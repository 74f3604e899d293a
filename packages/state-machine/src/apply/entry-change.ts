// The report of what a log entry has changed, for watchers and keyspace notifications. Apply makes it only if the host asks.
import { isPlaceholder, PLACEHOLDER_BYTES } from '@quorate/protocol'
import type { MaybeEntry } from '../entries/entry.ts'
import type { EntryChange, EntryContent } from '../replicated-state.ts'
import type { ApplyContext, HashedKey } from './apply-context.ts'

/** The length of a placeholder with its tag. A value of another length need not be looked at. */
export const TAGGED_PLACEHOLDER_BYTES: number = PLACEHOLDER_BYTES + 1

/** Tells a user's value from a placeholder. `value` is tagged. */
export const contentOf = (value: Uint8Array): EntryContent =>
  value.length === TAGGED_PLACEHOLDER_BYTES && isPlaceholder(value.subarray(1)) ? 'placeholder' : 'value'

/** Reports the change that has just taken `context.lastVersion`. */
export function reportChange(
  kind: EntryChange['kind'],
  { key, slot }: HashedKey,
  before: MaybeEntry,
  after: MaybeEntry,
  context: ApplyContext,
  joinsPrevious = false,
): void {
  context.changes?.push({
    kind,
    key,
    slot,
    version: context.lastVersion,
    value: after?.value ?? null,
    deadline: after?.deadline ?? 0,
    before: before === null ? 'nothing' : contentOf(before.value),
    after: after === null ? 'nothing' : contentOf(after.value),
    deadlineBefore: before?.deadline ?? 0,
    joinsPrevious,
  })
}
