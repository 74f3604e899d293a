// A cache entry: its in-memory form, its row format (kind 4), and its size accounting.
import type { CollectionHeader, EntryClass, EntryRetention, Value } from '@quorate/protocol'
import {
  classIn,
  decodeCollectionHeader,
  decodeValue,
  ENTRY_FLAGS_MAX,
  entryFlagsOf,
  isCollectionHead,
  isPinnedIn,
} from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { finishHash, hashBytesInto, hashNumberInto, type HashLanes, laneSeeds } from '../hash.ts'
import { ENTRY_FORMAT, rowKind } from '../rows/row-kind.ts'
import { rowReader } from '../rows/row-reader.ts'

/** An entry as a standalone immutable object, used by slow-path commands. */
export interface ShardEntry extends EntryRetention {
  /** The encoded value (type tag and bytes). It is always a copy, never a view of a frame or payload. */
  readonly value: Uint8Array
  readonly version: number
  /** The expiry time on the log clock in ms, or 0 for no expiry. */
  readonly deadline: number
  /**
   * The two halves of a hash over the key, version, deadline, value and flags. The hash is stored so that it can be subtracted from
   * the slot's hash when the entry is removed.
   */
  readonly low: number
  readonly high: number
}

/** An entry without its hash. The value may be a view of a row. */
export type EntryFields = Pick<ShardEntry, 'value' | 'version' | 'deadline' | 'pinned' | 'entryClass'>

/** An entry, or null if the key is known to be absent. In an overlay, null marks a deletion. */
export type MaybeEntry = ShardEntry | null

/**
 * The bytes charged to each entry on top of its key and value, covering the row header, the store's key prefix and checksum, and in-memory
 * bookkeeping. This number must never change: slot rows and state hashes contain sums of it, so replicas on different releases would
 * diverge.
 */
export const ENTRY_OVERHEAD_BYTES = 64

/** Returns the flags of the entry in a row. */
export function flagsOfRow(row: Uint8Array): number {
  const flags = (row[0] ?? 0) - ENTRY_FORMAT
  if (flags < 0 || flags > ENTRY_FLAGS_MAX) throw new BadStateError(`entry row: unknown format ${row[0]}`)
  return flags
}

export function makeEntry(
  key: Uint8Array,
  value: Uint8Array,
  version: number,
  deadline: number,
  pinned = false,
  entryClass?: EntryClass,
): ShardEntry {
  lanes.low = laneSeeds.low
  lanes.high = laneSeeds.high
  hashBytesInto(lanes, key)
  hashBytesInto(lanes, value)
  hashNumberInto(lanes, version)
  hashNumberInto(lanes, deadline)
  hashFlagsInto(lanes, entryFlagsOf(pinned, entryClass))
  return {
    value,
    version,
    deadline,
    pinned,
    entryClass,
    low: finishHash(lanes.low),
    high: finishHash(lanes.high),
  }
}

/** Nothing is mixed in for an entry without flags, because the stored hashes of the first releases lack them. */
export function hashFlagsInto(into: HashLanes, flags: number): void {
  if (flags !== 0) hashNumberInto(into, flags)
}

const lanes: HashLanes = { low: 0, high: 0 }

export function entryBytes(key: Uint8Array, entry: EntryFields): number {
  return key.length + entry.value.length + ENTRY_OVERHEAD_BYTES
}

/** Returns the size of the entry in a row, without decoding it. Returns 0 for other kinds of rows. */
export function entryBytesOfRow(row: {
  readonly kind: number
  readonly key: Uint8Array
  readonly value: Uint8Array
}): number {
  const { kind, key, value } = row
  return kind === rowKind.entry ? key.length + value.length - ROW_HEAD_BYTES + ENTRY_OVERHEAD_BYTES : 0
}

/** Returns the entry's size if it is pinned, and 0 otherwise. */
export function pinnedBytes(key: Uint8Array, entry: MaybeEntry): number {
  return entry?.pinned === true ? entryBytes(key, entry) : 0
}

/** Returns the header if the tagged value is the head of a collection. */
export function collectionOf(value: Uint8Array): CollectionHeader | null {
  return isCollectionHead(value, 1) ? decodeCollectionHeader(value.subarray(1)) : null
}

export function entryValue(entry: Pick<ShardEntry, 'value'>): Value {
  return decodeValue(entry.value)
}

/**
 * Returns true if the deadline has been reached. An expired entry remains stored until it is swept, but all commands treat it as absent
 * (docs/internals/time.md).
 */
export function isExpired(deadline: number, clock: number): boolean {
  return deadline !== 0 && deadline <= clock
}

export function decodeEntryRow(key: Uint8Array, bytes: Uint8Array): ShardEntry {
  const row = rowReader(bytes, 'entry row')
  row.u8()
  const flags = flagsOfRow(bytes)
  const version = row.number(1)
  const deadline = row.number()
  const value = row.bytes(row.remaining)
  try {
    decodeValue(value)
  } catch (error) {
    throw new BadStateError('entry row: malformed value', { cause: error })
  }
  return makeEntry(key, value, version, deadline, isPinnedIn(flags), classIn(flags))
}

/** The size of the row header: `format u8 | version f64 | deadline f64`. */
const ROW_HEAD_BYTES = 17

/**
 * Decodes a row for callers that forward the entry immediately. It skips the hash and returns the value as a view of the row, because
 * copying millions of values would keep the garbage collector busy and delay clients.
 */
export function viewEntryRow(row: Uint8Array): EntryFields {
  if (row.length <= ROW_HEAD_BYTES) throw new BadStateError(`entry row: truncated at ${row.length} bytes`)
  const flags = flagsOfRow(row)
  const fields = new DataView(row.buffer, row.byteOffset, ROW_HEAD_BYTES)
  return {
    version: fields.getFloat64(1, true),
    deadline: fields.getFloat64(9, true),
    pinned: isPinnedIn(flags),
    entryClass: classIn(flags),
    value: row.subarray(ROW_HEAD_BYTES),
  }
}
