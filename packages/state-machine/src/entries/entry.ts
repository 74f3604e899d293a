// A user's entry, in memory and as a row (kind 4), and how its size is counted.
import type { Value } from '@quorate/protocol'
import { decodeValue } from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { finishHash, hashBytesInto, hashNumberInto, type Lanes, laneSeeds } from '../hash.ts'
import { rowReader } from '../rows/row-reader.ts'

/** An entry as an object of its own, for rare commands. Immutable. */
export interface Entry {
  /** The encoded value (tag and bytes), a copy of its own: never part of a frame or payload. */
  readonly value: Uint8Array
  readonly version: number
  /** Milliseconds of the log clock; 0 = none. */
  readonly deadline: number
  /** Written with `evict: false`: never evicted. */
  readonly pinned: boolean
  /** The entry's hash over key, version, deadline, value and pin. It is kept, to be subtracted when the entry is removed. */
  readonly low: number
  readonly high: number
}

/** An entry; null if it is known to be absent (in an overlay: deleted). */
export type MaybeEntry = Entry | null

/**
 * What an entry counts besides key and value, bytes: the head of its row, the store's key prefix and checksum, its place in memory. It
 * must never change: slot rows and state hashes contain sums of it, so the replicas of two versions would differ.
 */
export const ENTRY_OVERHEAD_BYTES = 64

export const ENTRY_FORMAT = 1
/** The format of a pinned entry, with the same fields. */
export const PINNED_ENTRY_FORMAT = 2

export function makeEntry(
  key: Uint8Array,
  value: Uint8Array,
  version: number,
  deadline: number,
  pinned = false,
): Entry {
  lanes.low = laneSeeds.low
  lanes.high = laneSeeds.high
  hashBytesInto(lanes, key)
  hashBytesInto(lanes, value)
  hashNumberInto(lanes, version)
  hashNumberInto(lanes, deadline)
  if (pinned) hashNumberInto(lanes, PIN_HASHED)
  return { value, version, deadline, pinned, low: finishHash(lanes.low), high: finishHash(lanes.high) }
}

/** The number that a pin adds to an entry's hash. An entry without a pin adds none. */
export const PIN_HASHED = 1

const lanes: Lanes = { low: 0, high: 0 }

export function entryBytes(key: Uint8Array, entry: Entry): number {
  return key.length + entry.value.length + ENTRY_OVERHEAD_BYTES
}

/** Returns the bytes of the entry if they cannot be evicted, else 0. */
export function pinnedBytes(key: Uint8Array, entry: MaybeEntry): number {
  return entry?.pinned === true ? entryBytes(key, entry) : 0
}

export function entryValue(entry: Entry): Value {
  return decodeValue(entry.value)
}

/** True if the deadline has come: the entry exists until it is swept, and is absent for everybody (docs/internals/time.md). */
export function isExpired(deadline: number, clock: number): boolean {
  return deadline !== 0 && deadline <= clock
}

export function decodeEntryRow(key: Uint8Array, bytes: Uint8Array): Entry {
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

/** `format u8 | version f64 | deadline f64`. */
const ROW_HEAD_BYTES = 17

/**
 * Reads a row for somebody who passes the entry on at once: without its hash, and with a value that is a view of the row. Copies of millions
 * of values would keep the collector busy, and clients waiting.
 */
export function viewEntryRow(row: Uint8Array): Pick<Entry, 'value' | 'version' | 'deadline' | 'pinned'> {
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
