// Applies a splice of a page or a head inside its record, without a copy of the value (docs/internals/memory.md, "Tables"). It takes only
// records that `putEntry` would overwrite too, so views of a record stay valid for as long as they would otherwise.
import {
  COLLECTION_HEADER_BYTES,
  entryFlagsOf,
  isCollectionHead,
  isCollectionKey,
  isOwnerKey,
  type LoggedEffect,
  pageBytesAt,
  type SpliceRange,
  TAG_BYTES,
} from '@quorate/protocol'
import type { RecordHeader } from '../entries/record-arena.ts'
import { keptBytesAt } from '../eviction/kept-entries.ts'
import { type ApplyContext, countKept, type HashedKey } from './apply-context.ts'
import { reportChange } from './entry-change.ts'

type Splice = Extract<LoggedEffect, { op: 'splice' }>

/** The end of a head's mark, type and id. Two numbers of 8 bytes follow in the header. */
const HEAD_ID_END = COLLECTION_HEADER_BYTES - 16
/** A page of a tree begins with its height. Heads, placeholders and locks, which a page of a large value may resemble, begin above this. */
const HEIGHT_MAX = 0x7f

const before: RecordHeader = {
  exists: false,
  version: 0,
  deadline: 0,
  flags: 0,
  valueLength: 0,
  low: 0,
  high: 0,
}

/**
 * Has the same effects as reporting the change and calling `putEntry`. Returns false, and changes nothing, if the splice needs the general
 * path. `firstVersion` is the version of the program's first change.
 */
export function spliceInPlace(
  { ranges, expiresAt, pinned, entryClass }: Splice,
  hashedKey: HashedKey,
  context: ApplyContext,
  firstVersion: number,
): boolean {
  const { key, hash, slot } = hashedKey
  // A checkpoint reads the frozen overlay, and would miss a change of the hot entries.
  const table = context.known.overlay.active
  const { records } = table
  const ref = table.find(key, 0, key.length, hash)
  if (ref === 0 || records.hasOwnChunk(ref) || !context.slots.flushes.isEmpty) return false
  const at = records.readHeader(ref, before)
  const flags = entryFlagsOf(pinned, entryClass)
  if (!before.exists || before.deadline !== expiresAt || before.flags !== flags) return false
  const chunk = records.chunk(ref)
  const length = lengthAfter(ranges, before.valueLength)
  if (length === null || length > records.capacity(ref)) return false
  if (!keepsKind(key, chunk.bytes, at, before.valueLength, ranges[0]?.offset ?? 0, length)) return false

  const keptBefore = keptBytesAt(key.length, entryClass, chunk.bytes, at, before.valueLength, expiresAt)
  edit(chunk.bytes, at + 1, at + before.valueLength, ranges)
  context.lastVersion += 1
  table.put(ref, key, 0, key.length, hash, chunk, at, length, context.lastVersion, expiresAt, flags)
  records.setVisited(ref, true)
  const growth = length - before.valueLength
  const low = records.low(ref) - before.low
  const high = records.high(ref) - before.high
  context.slots.replace(slot, 0, growth, low, high, pinned ? growth : 0)
  context.policy.used(hash)
  const after = table.view(ref)
  countKept(hashedKey, pinned, keptBefore, after, context)
  if (context.changes !== null) {
    // The report keeps the value, so it gets a copy. It shows only the kind and the deadline of the old entry, and both have stayed.
    const copy = { ...after, value: Buffer.from(after.value) }
    reportChange('set', hashedKey, copy, copy, context, firstVersion)
  }
  return true
}

/** Returns the new length of a tagged value. Returns null if the ranges do not fit, or if any but the last changes the length. */
function lengthAfter(ranges: readonly SpliceRange[], length: number): number | null {
  let growth = 0
  for (const { offset, removed, inserted } of ranges) {
    if (growth !== 0 || 1 + offset + removed > length) return null
    growth = inserted.length - removed
  }
  return length + growth
}

/**
 * Returns true if the tagged value bytes[at..at + length) is a page of a tree or a head without pages, and remains a page or a head when it
 * changes from `offset` on. Such a change affects no lock and no count of keys, and leaves no garbage.
 */
function keepsKind(
  key: Uint8Array,
  bytes: Uint8Array,
  at: number,
  length: number,
  offset: number,
  newLength: number,
): boolean {
  if (bytes[at] !== TAG_BYTES || isOwnerKey(key)) return false
  if (isCollectionKey(key)) return offset > 0 && (bytes[at + 1] ?? 0) <= HEIGHT_MAX
  return (
    offset >= HEAD_ID_END &&
    newLength > COLLECTION_HEADER_BYTES &&
    isCollectionHead(bytes, at + 1, length - 1) &&
    pageBytesAt(bytes, at + 1, length - 1) === 0
  )
}

/** Edits the untagged value bytes[from..to). */
function edit(bytes: Uint8Array, from: number, to: number, ranges: readonly SpliceRange[]): void {
  for (const { offset, removed, inserted } of ranges) {
    const at = from + offset
    if (inserted.length !== removed) bytes.copyWithin(at + inserted.length, at + removed, to)
    bytes.set(inserted, at)
  }
}
