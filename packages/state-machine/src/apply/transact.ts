// Executes a transaction atomically: either all of its changes are applied, or none.
import {
  type TransactionChange,
  type Command,
  conditionHolds,
  dependsOnEntry,
  ownDeadlineAt,
  settingsAfterSet,
} from '@quorate/protocol'
import { contentOf } from '../entries/entry-content.ts'
import { type ShardEntry, type MaybeEntry, makeEntry } from '../entries/entry.ts'
import type { StoredResult } from '../sessions/stored-answer.ts'
import { type ApplyContext, type HashedKey, getEntry, putEntry, seenEntry } from './apply-context.ts'
import { reportChange } from './entry-change.ts'
import { changeKinds, execute } from './execute.ts'
import { removeIfOutdated } from './remove-outdated.ts'
import { entryFor } from './stale-windows.ts'
import { entryAsRead, mayBeHidden } from './entry-as-read.ts'

interface LookedUpChange {
  readonly change: TransactionChange
  readonly hashedKey: HashedKey
  readonly before: MaybeEntry
  /** The same as `before`, but null if the entry has expired or is flushed. */
  readonly seen: MaybeEntry
}

/** Checks all conditions, then applies all changes. Each change has a distinct key, so no condition depends on another change. */
export function transact(
  { changes, visibleOnly }: Extract<Command, { op: 'transact' }>,
  slot: number,
  context: ApplyContext,
): StoredResult {
  const { clock } = context
  const isChecked = (change: TransactionChange): boolean => visibleOnly === true && dependsOnEntry(change)
  const found = changes.map((change): LookedUpChange => {
    const hashedKey = { key: change.key, hash: context.known.hash(change.key), slot }
    const before = getEntry(hashedKey, context)
    const live = seenEntry(change.key, before, context)
    const isAsRead = change.asRead === true || isChecked(change)
    const seen = isAsRead ? entryAsRead(change.key, live, clock) : entryFor(change, change.key, live, clock)
    return { change, hashedKey, before, seen }
  })
  if (found.some(({ change, seen }) => isChecked(change) && mayBeHidden(seen))) return { type: 'undecided' }
  const failed = found.find(({ change, seen }) => !conditionHolds(change.condition, seen?.version ?? 0))
  if (failed !== undefined) {
    for (const { change, hashedKey, before, seen } of found)
      if (isChecked(change) && seen === null) removeIfOutdated(change, hashedKey, before, context)
    return conditionFailed(failed.seen)
  }
  const first = context.lastVersion + 1
  for (const { change, hashedKey, before, seen } of found) {
    if (change.op === 'check') continue
    const execution = execute(change, seen, { version: context.lastVersion + 1, clock })
    if (!execution.changed) continue
    context.lastVersion += 1
    const { entry } = execution
    const after = entry === null || seen === null ? entry : withSettingsOf(seen, change, entry)
    putEntry(hashedKey, before, after, context)
    reportChange(changeKinds[change.op], hashedKey, before, after, context, first)
  }
  return { type: 'written', version: context.lastVersion }
}

function withSettingsOf(old: ShardEntry, change: TransactionChange, entry: ShardEntry): ShardEntry {
  if (change.op !== 'set' || change.keeps === undefined) return entry
  const { expiresAt, pinned, entryClass } = settingsAfterSet(
    change,
    { expiresAt: entry.deadline, pinned: entry.pinned, entryClass: entry.entryClass },
    {
      expiresAt: ownDeadlineAt(old.deadline, old.value, 1),
      pinned: old.pinned,
      entryClass: old.entryClass,
      isPlaceholder: contentOf(old.value) === 'placeholder',
    },
  )
  return makeEntry(change.key, entry.value, entry.version, expiresAt, pinned, entryClass)
}

/** The result omits the current value, because a client that needs it must read all keys of the transaction atomically anyway. */
const conditionFailed = (seen: ShardEntry | null): StoredResult => ({
  type: 'lost',
  version: seen?.version ?? 0,
  value: null,
  valueOmitted: seen !== null,
})
