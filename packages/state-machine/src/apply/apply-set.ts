/**
 * The fast path for the most common command, a `set` whose condition holds. It copies from the payload into the overlay without creating
 * intermediate objects. The result is indistinguishable from that of `execute` followed by `putEntry`.
 */
import {
  classIn,
  type CommandCursor,
  conditionHolds,
  deadlineAfter,
  entryFlagsOf,
  isCollectionHead,
  isCollectionKey,
  isPinnedIn,
} from '@quorate/protocol'
import { type ApplyContext, countKey, storedEntry } from './apply-context.ts'
import { type Weight, weightAt, weightOf } from '../databases/database-counts.ts'
import { ENTRY_OVERHEAD_BYTES } from '../entries/entry.ts'
import type { EntryTable } from '../entries/entry-table.ts'
import { contentOf, TAGGED_PLACEHOLDER_BYTES } from '../entries/entry-content.ts'
import { isLastingCollection, keptBytesAt, keptBytesOf } from '../eviction/kept-entries.ts'
import type { S3Fifo } from '../eviction/s3-fifo.ts'
import { reportLock } from './lock-change.ts'
import { isMarkedAt } from './entry-as-read.ts'

/** A scratch object that describes the key's entry before the current command. It is reused for every command. */
const before = {
  exists: false,
  isHead: false,
  weight: 0 as Weight,
  isPlaceholder: false,
  /** True if the entry may be a placeholder, or have a header. */
  isMarked: false,
  version: 0,
  deadline: 0,
  flags: 0,
  keptBytes: 0,
  valueLength: 0,
  low: 0,
  high: 0,
}

/**
 * Applies a `set`, after which `context.lastVersion` is the new version. If the condition fails or a collection is involved, returns false
 * and changes nothing. `prefetchedRef` is the key's record in the overlay's active table at prefetch time, or 0 if there was no record.
 */
export function applySet(
  cursor: CommandCursor,
  hash: number,
  prefetchedRef: number,
  slot: number,
  context: ApplyContext,
): boolean {
  const { bytes, keyAt, keyLength, valueAt, valueLength, ttl, pins, entryClass } = cursor
  const { clock, known } = context
  const { active } = known.overlay
  // An earlier command of the log entry may have moved the record.
  let activeRef = active.isCurrent(prefetchedRef, bytes, keyAt, keyLength) ? prefetchedRef : 0
  if (activeRef !== 0) loadFromRecord(active, activeRef)
  else {
    const { table, ref } = known.locate(bytes, keyAt, keyLength, hash)
    if (ref === 0) loadFromStore(cursor, hash, slot, context)
    else loadFromRecord(table, ref)
    if (table === active) activeRef = ref
  }
  if (cursor.condition.type !== 'always' && !surelyHolds(cursor, clock)) return false
  if (before.isHead || isCollectionKey(bytes, keyAt, keyLength)) return false
  const version = context.lastVersion + 1
  const deadline = ttl === 0 ? 0 : deadlineAfter(clock, ttl)
  const { exists, low, high } = before
  const wasPinned = isPinnedIn(before.flags)
  const keptBytes = keptBytesAt(keyLength, entryClass, bytes, valueAt, valueLength, deadline)
  // Report the change before calling `put`, which may overwrite the old value.
  if (context.changes !== null) reportSet(cursor, slot, deadline, context)
  if (exists && activeRef === 0)
    known.beforeReplace(bytes, keyAt, keyLength, hash, keyLength + before.valueLength + ENTRY_OVERHEAD_BYTES)
  const after = active.put(
    activeRef,
    bytes,
    keyAt,
    keyLength,
    hash,
    cursor,
    valueAt,
    valueLength,
    version,
    deadline,
    entryFlagsOf(pins, entryClass),
  )
  if (exists) active.records.setVisited(after, true)
  else context.loader.countEntry(bytes, keyAt, keyLength, 1)
  if (exists && !before.isPlaceholder) context.policy.used(hash)
  else informOfNewEntry(cursor, hash, version, keptBytes > 0, context.policy)
  context.slots.replace(
    slot,
    exists ? 0 : 1,
    exists ? valueLength - before.valueLength : keyLength + valueLength + ENTRY_OVERHEAD_BYTES,
    (active.records.low(after) - low) | 0,
    (active.records.high(after) - high) | 0,
    (pins ? keyLength + valueLength + ENTRY_OVERHEAD_BYTES : 0) -
      (wasPinned ? keyLength + before.valueLength + ENTRY_OVERHEAD_BYTES : 0),
  )
  const weight = weightAt(bytes, keyAt, keyLength, bytes, valueAt, valueLength, deadline)
  if (weight !== before.weight)
    countKey(bytes.subarray(keyAt, keyAt + keyLength), slot, before.weight, weight, context)
  if (before.keptBytes + keptBytes > 0) countKept(cursor, slot, keptBytes, weight, context)
  if (before.deadline !== deadline)
    context.deadlines.replace(bytes, keyAt, keyLength, hash, before.deadline, deadline)
  if (pins || wasPinned) reportLockChange(cursor, wasPinned, version, context)
  context.lastVersion = version
  return true
}

function surelyHolds({ condition, visibleOnly }: CommandCursor, clock: number): boolean {
  if (visibleOnly && before.exists && before.isMarked) return false
  // A loaded entry may be in its stale window, and so absent.
  if (condition.type === 'ifPresent' && classIn(before.flags) === 'loaded') return false
  // Commands treat an expired entry as absent, but the entry stays in the totals and the deadline index until a sweep removes it.
  const isVisible = before.exists && (before.deadline === 0 || before.deadline > clock)
  return conditionHolds(condition, isVisible ? before.version : 0)
}

function reportLockChange(
  cursor: CommandCursor,
  wasPinned: boolean,
  version: number,
  context: ApplyContext,
): void {
  const { bytes, keyAt, keyLength, valueAt, valueLength, pins } = cursor
  const value = pins ? bytes.subarray(valueAt, valueAt + valueLength) : null
  reportLock(context.lockChanges, bytes.subarray(keyAt, keyAt + keyLength), wasPinned, value, version)
}

function countKept(
  cursor: CommandCursor,
  slot: number,
  keptBytes: number,
  weight: Weight,
  { loader, kept, databases }: ApplyContext,
): void {
  const { bytes, keyAt, keyLength, pins } = cursor
  if (keptBytes === 0 && pins) databases.released(bytes.subarray(keyAt, keyAt + keyLength), weight)
  if (!loader.hasPassed(bytes, keyAt, keyLength)) return
  kept.add(slot, isPinnedIn(before.flags), -before.keptBytes)
  kept.add(slot, pins, keptBytes)
}

function informOfNewEntry(
  cursor: CommandCursor,
  hash: number,
  version: number,
  isKept: boolean,
  policy: S3Fifo,
): void {
  const { bytes, keyAt, keyLength, valueAt, valueLength, ttl, pins } = cursor
  if (isPlaceholderAt(bytes, valueAt, valueLength)) return policy.reserved(hash)
  if (before.exists) policy.forget(hash)
  if (pins) return
  const entryBytes = keyLength + valueLength + ENTRY_OVERHEAD_BYTES
  if (isLastingCollection(bytes, valueAt + 1, valueLength - 1, ttl)) policy.insertedIntoMain(hash, entryBytes)
  else policy.inserted(bytes, keyAt, keyLength, hash, version, entryBytes, isKept)
}

const isPlaceholderAt = (bytes: Uint8Array, at: number, length: number): boolean =>
  length === TAGGED_PLACEHOLDER_BYTES && contentOf(bytes.subarray(at, at + length)) === 'placeholder'

function reportSet(cursor: CommandCursor, slot: number, deadline: number, context: ApplyContext): void {
  const { bytes, keyAt, keyLength, valueAt, valueLength } = cursor
  const key = bytes.subarray(keyAt, keyAt + keyLength)
  const value = bytes.subarray(valueAt, valueAt + valueLength)
  const content = before.isPlaceholder ? 'placeholder' : 'value'
  context.changes?.push({
    kind: 'set',
    key,
    slot,
    version: context.lastVersion + 1,
    value,
    deadline,
    before: before.exists ? content : 'nothing',
    after: contentOf(value),
    deadlineBefore: before.deadline,
    joinsPrevious: false,
  })
}

function loadFromRecord({ records }: EntryTable, ref: number): void {
  const valueAt = records.readHeader(ref, before)
  const { bytes } = records.chunk(ref)
  before.isHead = isCollectionHead(bytes, valueAt + 1, before.valueLength - 1)
  const keyAt = records.keyAt(ref)
  const keyLength = records.keyLength(ref)
  before.weight = before.exists
    ? weightAt(bytes, keyAt, keyLength, bytes, valueAt, before.valueLength, before.deadline)
    : 0
  before.keptBytes = keptBytesAt(
    keyLength,
    classIn(before.flags),
    bytes,
    valueAt,
    before.valueLength,
    before.deadline,
  )
  before.isMarked = isMarkedAt(bytes, valueAt)
  before.isPlaceholder = isPlaceholderAt(bytes, valueAt, before.valueLength)
}

function loadFromStore(
  { bytes, keyAt, keyLength }: CommandCursor,
  hash: number,
  slot: number,
  context: ApplyContext,
): void {
  const key = bytes.subarray(keyAt, keyAt + keyLength)
  const entry = storedEntry(key, hash, slot, context)
  before.exists = entry !== null
  before.weight = weightOf(key, entry)
  before.version = entry?.version ?? 0
  before.deadline = entry?.deadline ?? 0
  before.flags = entry === null ? 0 : entryFlagsOf(entry.pinned, entry.entryClass)
  before.keptBytes = keptBytesOf(key, entry)
  before.valueLength = entry?.value.length ?? 0
  before.isHead = entry !== null && isCollectionHead(entry.value, 1)
  before.isMarked = entry !== null && isMarkedAt(entry.value, 0)
  before.isPlaceholder = entry !== null && contentOf(entry.value) === 'placeholder'
  before.low = (entry?.low ?? 0) | 0
  before.high = (entry?.high ?? 0) | 0
}
