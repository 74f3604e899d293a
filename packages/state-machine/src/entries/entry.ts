// A cache entry: its in-memory form, its row format (kind 4), and its size accounting.
import type { CollectionHeader, Value } from '@quorate/protocol'
import { decodeCollectionHeader, decodeValue, isCollectionHead } from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { finishHash, hashBytesInto, hashNumberInto, type HashLanes, laneSeeds } from '../hash.ts'
import { rowKind } from '../rows/row-kind.ts'
import { rowReader } from '../rows/row-reader.ts'

/** An entry as a standalone immutable object, used by slow-path commands. */
export interface ShardEntry {
  /** The encoded value (type tag and bytes). It is always a copy, never a view of a frame or payload. */
  readonly value: Uint8Array
  readonly version: number
  /** The expiry time on the log clock in ms, or 0 for no expiry. */
  readonly deadline: number
  /** True if the entry was written with `evict: false` and must never be evicted. */
  readonly pinned: boolean
  /**
   * The two halves of a hash over the key, version, deadline, value and pinned flag. The hash is stored so that it can be subtracted from
   * the slot's hash when the entry is removed.
   */
  readonly low: number
  readonly high: number
}

/** An entry without its hash. The value may be a view of a row. */
export type EntryFields = Pick<ShardEntry, 'value' | 'version' | 'deadline' | 'pinned'>

/** An entry, or null if the key is known to be absent. In an overlay, null marks a deletion. */
export type MaybeEntry = ShardEntry | null

/**
 * The bytes charged to each entry on top of its key and value, covering the row header, the store's key prefix and checksum, and in-memory
 * bookkeeping. This number must never change: slot rows and state hashes contain sums of it, so replicas on different releases would
 * diverge.
 */
export const ENTRY_OVERHEAD_BYTES = 64

export const ENTRY_FORMAT = 1
/** The row format of a pinned entry. It has the same fields as `ENTRY_FORMAT`. */
export const PINNED_ENTRY_FORMAT = 2

export function makeEntry(
  key: Uint8Array,
  value: Uint8Array,
  version: number,
  deadline: number,
  pinned = false,
): ShardEntry {
  lanes.low = laneSeeds.low
  lanes.high = laneSeeds.high
  hashBytesInto(lanes, key)
  hashBytesInto(lanes, value)
  hashNumberInto(lanes, version)
  hashNumberInto(lanes, deadline)
  if (pinned) hashNumberInto(lanes, PIN_HASHED)
  return { value, version, deadline, pinned, low: finishHash(lanes.low), high: finishHash(lanes.high) }
}

/** Mixed into the hash of a pinned entry. Nothing is mixed in for an unpinned entry. */
export const PIN_HASHED = 1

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
  const format = row.u8()
  if (format !== ENTRY_FORMAT && format !== PINNED_ENTRY_FORMAT)
    throw new BadStateError(`entry row: unknown format ${format}`)
  const version = row.number(1)
  const deadline = row.number()
  const value = row.bytes(row.remaining)
  try {
    decodeValue(value)
  } catch (error) {
    throw new BadStateError('entry row: malformed value', { cause: error })
  }
  return makeEntry(key, value, version, deadline, format === PINNED_ENTRY_FORMAT)
}

/** The size of the row header: `format u8 | version f64 | deadline f64`. */
const ROW_HEAD_BYTES = 17

/**
 * Decodes a row for callers that forward the entry immediately. It skips the hash and returns the value as a view of the row, because
 * copying millions of values would keep the garbage collector busy and delay clients.
 */
export function viewEntryRow(row: Uint8Array): EntryFields {
  const format = row[0]
  if ((format !== ENTRY_FORMAT && format !== PINNED_ENTRY_FORMAT) || row.length <= ROW_HEAD_BYTES)
    throw new BadStateError(`entry row: truncated or unknown format (format ${format}, ${row.length} bytes)`)
  const fields = new DataView(row.buffer, row.byteOffset, ROW_HEAD_BYTES)
  return {
    version: fields.getFloat64(1, true),
    deadline: fields.getFloat64(9, true),
    pinned: format === PINNED_ENTRY_FORMAT,
    value: row.subarray(ROW_HEAD_BYTES),
  }
}
