// The state that applying a log entry modifies, and the functions that all slow-path commands use to read and write cache entries.
import { isCollectionHead, isCollectionKey } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { type DatabaseCounts, type Weight, weightOf } from '../databases/database-counts.ts'
import type { DeadlineIndex } from '../deadlines/deadline-index.ts'
import { isKept, isLastingCollection, keptBytesOf, type KeptEntries } from '../eviction/kept-entries.ts'
import type { S3Fifo } from '../eviction/s3-fifo.ts'
import type { ShardLoader } from '../loading/shard-loader.ts'
import { contentOf } from '../entries/entry-content.ts'
import {
  type ShardEntry,
  entryBytes,
  type EntryFields,
  type MaybeEntry,
  pinnedBytes,
} from '../entries/entry.ts'
import { isVisible } from '../entries/is-visible.ts'
import { keyName } from '../entries/key-name.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import type { EntryChange, Removal, SlotChange } from '../replicated-state.ts'
import type { SessionTable } from '../sessions/session-table.ts'
import type { ShardCounts } from '../shard-counts.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import { type GarbageCandidate, garbageCandidateOf } from './collection-change.ts'
import { type LockChange, reportLock } from './lock-change.ts'

/** The state that a log entry modifies. While the log entry is being applied, `lastVersion` holds the shard's version counter. */
export interface ApplyContext {
  readonly group: number
  /** The log entry's timestamp in ms, against which each command's `notAfter` is checked. */
  readonly stamp: number
  /** The log clock as of this log entry, in ms. */
  clock: number
  lastVersion: number
  /** For a log entry in parts, the version of its first change, so that watchers get all its changes together. Otherwise null. */
  readonly firstVersion: number | null
  isTracked: boolean
  isWatched: boolean
  noevictionEpoch: number
  /** A log entry causes at most one slot change, because each step of a slot move has its own log entry. */
  slotChange: SlotChange | null
  readonly slots: SlotTable
  readonly sessions: SessionTable
  readonly known: InMemoryEntries
  readonly loader: ShardLoader
  readonly databases: DatabaseCounts
  readonly kept: KeptEntries
  readonly policy: S3Fifo
  readonly counts: ShardCounts
  /** The entries fetched from the store for keys that are not in memory, by key name. */
  readonly fetched: ReadonlyMap<string, MaybeEntry>
  readonly deadlines: DeadlineIndex
  /** Entries that this log entry has removed so far. */
  readonly removals: Removal[]
  /** The changes made so far, or null if the host did not request change reports. */
  readonly changes: EntryChange[] | null
  /** The changes of pages and owner records, which clients must not see. */
  readonly pageChanges: EntryChange[]
  readonly lockChanges: LockChange[]
  readonly garbageCandidates: GarbageCandidate[]
  /** The prefixes of the databases that this log entry has flushed so far. */
  readonly flushedPrefixes: Uint8Array[]
  /** False if the host will discard the answers, in which case apply skips building the most common answers. */
  readonly needsAnswers: boolean
  /** The total size of the values in the answers so far. */
  returnedValueBytes: number
}

/** A key used by the log entry, with its precomputed hash and slot. */
export interface HashedKey {
  readonly key: Uint8Array
  readonly hash: number
  readonly slot: number
}

/**
 * Returns a copy of the key's entry. Memory takes precedence over the row fetched from the store, because an earlier command in the same
 * log entry may have changed the key.
 */
export function getEntry({ key, hash, slot }: HashedKey, context: ApplyContext): MaybeEntry {
  const inMemory = context.known.find(key, hash)
  return inMemory === undefined ? storedEntry(key, hash, slot, context) : inMemory
}

/** Like `getEntry`, but does not copy the value, which is therefore valid only until the next put. */
export function viewEntry(hashedKey: HashedKey, context: ApplyContext): MaybeEntry {
  const { key, hash } = hashedKey
  const { table, ref } = context.known.locate(key, 0, key.length, hash)
  context.known.clearLastResult()
  if (ref === 0) return getEntry(hashedKey, context)
  const { records } = table
  if (records.isAbsent(ref)) return null
  const valueAt = records.valueAt(ref)
  return {
    value: records.chunk(ref).bytes.subarray(valueAt, valueAt + records.valueLength(ref)),
    version: records.version(ref),
    deadline: records.deadline(ref),
    pinned: records.isPinned(ref),
    entryClass: records.entryClass(ref),
    low: records.low(ref) >>> 0,
    high: records.high(ref) >>> 0,
  }
}

/**
 * Returns the stored entry for a key that is not in memory. `prefetch` has already fetched every such key that the store could contain, and
 * no key has dropped out of memory since.
 */
export function storedEntry(
  key: Uint8Array,
  hash: number,
  slot: number,
  { known, fetched }: ApplyContext,
): MaybeEntry {
  if (!known.mayBeCold(hash)) return null
  const entry = fetched.get(keyName(key))
  assert(entry !== undefined, `a key of slot ${slot} was not fetched`)
  return entry
}

/** Returns the entry, or null if it is flushed. */
export const unlessFlushed = <Entry extends EntryFields>(
  key: Uint8Array,
  entry: Entry | null,
  { slots }: ApplyContext,
): Entry | null => (entry !== null && slots.flushes.hides(key, entry) ? null : entry)

/** Returns the entry as commands see it. */
export const seenEntry = (key: Uint8Array, entry: MaybeEntry, context: ApplyContext): MaybeEntry =>
  entry !== null && isVisible(key, entry, context.clock, context.slots.flushes) ? entry : null

/** Locks are pinned. So are the collections of a pinned database, which change far more often. */
const mayBeLock = (key: Uint8Array, entry: MaybeEntry): entry is ShardEntry =>
  entry?.pinned === true && !isCollectionKey(key) && !isCollectionHead(entry.value, 1)

/** Replaces a key's entry, keeping the slot totals, the deadline index and the overlay consistent. */
export function putEntry(
  hashedKey: HashedKey,
  before: MaybeEntry,
  after: MaybeEntry,
  context: ApplyContext,
): void {
  const { key, hash, slot } = hashedKey
  const from = before?.deadline ?? 0
  const to = after?.deadline ?? 0
  if (from !== to) context.deadlines.replace(key, 0, key.length, hash, from, to, context.slots.isServed(slot))
  putIndexedEntry(hashedKey, before, after, context)
}

/** Like `putEntry`, for a caller that has already updated the deadline index. */
export function putIndexedEntry(
  hashedKey: HashedKey,
  before: MaybeEntry,
  after: MaybeEntry,
  context: ApplyContext,
): void {
  const { key, hash, slot } = hashedKey
  context.slots.replace(
    slot,
    (after === null ? 0 : 1) - (before === null ? 0 : 1),
    (after === null ? 0 : entryBytes(key, after)) - (before === null ? 0 : entryBytes(key, before)),
    (after?.low ?? 0) - (before?.low ?? 0),
    (after?.high ?? 0) - (before?.high ?? 0),
    pinnedBytes(key, after) - pinnedBytes(key, before),
  )
  const wasPinned = mayBeLock(key, before)
  const pinnedValue = mayBeLock(key, after) ? after.value : null
  if (wasPinned || pinnedValue !== null)
    reportLock(context.lockChanges, key, wasPinned, pinnedValue, after?.version ?? 0)
  const garbage = garbageCandidateOf(key, slot, before, after)
  if (garbage !== null) context.garbageCandidates.push(garbage)
  if (before !== null) context.known.beforeReplace(key, 0, key.length, hash, entryBytes(key, before))
  if ((before === null) !== (after === null))
    context.loader.countEntry(key, 0, key.length, after === null ? -1 : 1)
  // The rows of an arriving slot are not new, and their versions are those of another shard.
  if (context.slots.isServed(slot)) informPolicy(key, hash, before, after, context.policy)
  countKey(key, slot, weightOf(key, unlessFlushed(key, before, context)), weightOf(key, after), context)
  if (before !== null) updateFlush(slot, before.version, pinnedBytes(key, before), context.slots)
  countKept(hashedKey, before?.pinned === true, keptBytesOf(key, before), after, context)
  const { active } = context.known.overlay
  const ref = after === null ? active.putEntry(key, hash, null) : active.putHashed(key, hash, after)
  if (before !== null && after !== null) active.records.setVisited(ref, true)
}

/** Adjusts the sums of kept entries. `keptBefore` is `keptBytesOf` of the replaced entry. */
export function countKept(
  { key, slot }: HashedKey,
  wasPinned: boolean,
  keptBefore: number,
  after: EntryFields | null,
  context: ApplyContext,
): void {
  const keptAfter = keptBytesOf(key, after)
  if (keptBefore + keptAfter > 0 && context.loader.hasPassed(key, 0, key.length)) {
    context.kept.add(slot, wasPinned, -keptBefore)
    context.kept.add(slot, after?.pinned === true, keptAfter)
  }
  if (keptBefore > 0 && keptAfter === 0 && after?.pinned === true)
    context.databases.released(key, weightOf(key, after))
}

function updateFlush(slot: number, replacedVersion: number, replacedBytes: number, slots: SlotTable): void {
  if (slots.flushes.isEmpty) return
  slots.flushes.subtract(slot, replacedVersion, replacedBytes)
  if (slots.contentOf(slot).count === 0) slots.flushes.end(slot)
}

/** Adjusts the count of the key's database. If the loader has yet to reach the key, it will count the entry that it finds then. */
export function countKey(
  key: Uint8Array,
  slot: number,
  before: Weight,
  after: Weight,
  { loader, databases }: ApplyContext,
): void {
  if (before !== after && loader.hasPassed(key, 0, key.length)) databases.change(key, slot, before, after)
}

function informPolicy(
  key: Uint8Array,
  hash: number,
  before: MaybeEntry,
  after: MaybeEntry,
  policy: S3Fifo,
): void {
  if (after === null) return policy.forget(hash)
  if (before !== null && contentOf(before.value) === 'value') return policy.used(hash)
  if (contentOf(after.value) === 'placeholder') return policy.reserved(hash)
  if (before !== null) policy.forget(hash)
  const { value, version, deadline, pinned } = after
  if (pinned) return
  if (isLastingCollection(value, 1, value.length - 1, deadline))
    policy.insertedIntoMain(hash, entryBytes(key, after))
  else policy.inserted(key, 0, key.length, hash, version, entryBytes(key, after), isKept(after))
}
