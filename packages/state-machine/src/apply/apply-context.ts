// What the sections of one log entry change, and the one way in which rare commands change an entry.
import { assert } from '../assert.ts'
import type { DeadlineIndex } from '../deadlines/deadline-index.ts'
import { entryBytes, type MaybeEntry, pinnedBytes } from '../entries/entry.ts'
import { keyName } from '../entries/key-name.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { EntryChange, Removal, SlotChange } from '../replicated-state.ts'
import type { SessionTable } from '../sessions/session-table.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { type LockChange, reportLock } from './lock-change.ts'

/** The state that a log entry changes. `lastVersion` is the counter while the log entry is applied. */
export interface ApplyContext {
  readonly group: number
  /** The stamp of the log entry, ms; `notAfter` is compared with it. */
  readonly stamp: number
  /** The log clock with this log entry, ms. */
  clock: number
  lastVersion: number
  isTracked: boolean
  isWatched: boolean
  /** A step of a move travels alone, so a log entry has at most one. */
  slotChange: SlotChange | null
  readonly slots: SlotTable
  readonly sessions: SessionTable
  readonly known: InMemoryEntries
  /** The store's answers for keys that memory does not hold, by name. */
  readonly fetched: ReadonlyMap<string, MaybeEntry>
  readonly deadlines: DeadlineIndex
  /** Entries that this log entry has removed so far. */
  readonly removals: Removal[]
  /** The changes so far; null if the host has not asked for them. */
  readonly changes: EntryChange[] | null
  readonly lockChanges: LockChange[]
  /** False if nobody reads the answers, so that the common ones need not be made. */
  readonly needsAnswers: boolean
  /** Bytes of values in the answers so far. */
  returnedValueBytes: number
}

/** A key of the log entry. */
export interface HashedKey {
  readonly key: Uint8Array
  readonly hash: number
  readonly slot: number
}

/** Returns a copy. Memory comes before the store's answer, as an earlier command of the log entry may have changed the key. */
export function getEntry({ key, hash, slot }: HashedKey, context: ApplyContext): MaybeEntry {
  const inMemory = context.known.find(key, hash)
  return inMemory === undefined ? storedEntry(key, slot, context) : inMemory
}

/**
 * Returns the entry of a key that memory does not hold. Nothing was evicted since `prefetch`, so the key was fetched if the store may
 * have it.
 */
export function storedEntry(key: Uint8Array, slot: number, { known, fetched }: ApplyContext): MaybeEntry {
  if (known.hot.holdsAll) return null
  const entry = fetched.get(keyName(key))
  assert(entry !== undefined, `a key of slot ${slot} was not fetched`)
  return entry
}

/** Changes accounts, index and overlay together. */
export function putEntry(
  { key, hash, slot }: HashedKey,
  before: MaybeEntry,
  after: MaybeEntry,
  context: ApplyContext,
): void {
  context.slots.replace(
    slot,
    (after === null ? 0 : 1) - (before === null ? 0 : 1),
    (after === null ? 0 : entryBytes(key, after)) - (before === null ? 0 : entryBytes(key, before)),
    (after?.low ?? 0) - (before?.low ?? 0),
    (after?.high ?? 0) - (before?.high ?? 0),
    pinnedBytes(key, after) - pinnedBytes(key, before),
  )
  const [wasPinned, pinnedValue] = [before?.pinned === true, after?.pinned === true ? after.value : null]
  if (wasPinned || pinnedValue !== null)
    reportLock(context.lockChanges, key, wasPinned, pinnedValue, after?.version ?? 0)
  const [deadlineBefore, deadlineAfter] = [before?.deadline ?? 0, after?.deadline ?? 0]
  if (deadlineBefore !== deadlineAfter)
    context.deadlines.replace(keyName(key), deadlineBefore, deadlineAfter, context.slots.isServed(slot))
  const { active } = context.known.overlay
  const ref = active.putEntry(key, hash, after)
  if (before !== null && after !== null) active.records.setVisited(ref, true)
}
