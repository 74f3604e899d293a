// The layout of all row keys: `group u32 | generation u64 | kind u8 | slot u16 | user key`. Fields are big-endian, so that byte order
// matches numeric order. The store's internal rows use a reserved group number.
import assert from 'node:assert/strict'
import type { StateRow } from '../state-store.ts'

/** Bytes before the user key. */
export const KEY_PREFIX_BYTES = 15
export const KIND_AT = 12
export const SLOT_AT = 13

/** The group number reserved for the store's internal rows. All real groups have lower numbers. */
export const SYSTEM_GROUP = 0xffff_ffff

/**
 * The kinds of the store's internal rows. They do not overlap with the state machine's kinds (1..250), so a misplaced row can be detected.
 */
export const SYSTEM_KIND = { identity: 251, checkpoint: 252, write: 253, head: 254, valueFile: 255 } as const

const KIND_MAX = 255
const SLOT_MAX = 0xffff
const TWO_TO_32 = 0x1_0000_0000

export interface RowKeyPrefix {
  readonly group: number
  readonly generation: number
  readonly kind: number
  readonly slot: number
}

export function writeUint53(bytes: Buffer, value: number, offset: number): void {
  if (!Number.isSafeInteger(value) || value < 0) assert.fail(`not an unsigned safe integer: ${value}`)
  writeUint64(bytes, value, offset)
}

/** Writes an integer below 2^64. The caller must know that the value is exact, as a log position is. */
export function writeUint64(bytes: Buffer, value: number, offset: number): void {
  bytes.writeUInt32BE(Math.floor(value / TWO_TO_32), offset)
  bytes.writeUInt32BE(value % TWO_TO_32, offset + 4)
}

/** Corrupt bytes may decode to an unsafe integer, so the caller must check the result. */
export function readUint64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset) * TWO_TO_32 + bytes.readUInt32BE(offset + 4)
}

/** Reads a big-endian number. Wrapping the bytes in a `Buffer` for that would take longer than the rest of a row's checks. */
export function readUint32(bytes: Uint8Array, at: number): number {
  const low = ((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)
  return (bytes[at] ?? 0) * 0x100_0000 + low
}

export function rowKey(
  group: number,
  generation: number,
  row: Pick<StateRow, 'kind' | 'slot' | 'key'>,
): Buffer {
  const { kind, slot } = row
  inRange('group', group, SYSTEM_GROUP)
  inRange('kind', kind, KIND_MAX)
  inRange('slot', slot, SLOT_MAX)
  const key = Buffer.allocUnsafe(KEY_PREFIX_BYTES + row.key.length)
  key.writeUInt32BE(group, 0)
  writeUint53(key, generation, 4)
  key.writeUInt8(kind, KIND_AT)
  key.writeUInt16BE(slot, SLOT_AT)
  key.set(row.key, KEY_PREFIX_BYTES)
  return key
}

function inRange(name: string, value: number, max: number): void {
  if (!Number.isInteger(value) || value < 0 || value > max) assert.fail(`${name} out of range: ${value}`)
}

/** Parses the numeric fields of a row key. Returns null if the key is too short. */
export function parseKeyPrefix(key: Uint8Array): RowKeyPrefix | null {
  if (key.length < KEY_PREFIX_BYTES) return null
  return {
    group: readUint32(key, 0),
    generation: readUint32(key, 4) * TWO_TO_32 + readUint32(key, 8),
    kind: key[KIND_AT] ?? 0,
    slot: readUint32(key, 11) & SLOT_MAX,
  }
}

export function userKey(key: Uint8Array): Uint8Array {
  return new Uint8Array(key.buffer, key.byteOffset + KEY_PREFIX_BYTES, key.length - KEY_PREFIX_BYTES)
}

/** Returns the key range of a generation, with `from` inclusive and `to` exclusive. */
export function generationRange(group: number, generation: number): { from: Buffer; to: Buffer } {
  const empty = { kind: 0, slot: 0, key: new Uint8Array(0) }
  return { from: rowKey(group, generation, empty), to: rowKey(group, generation + 1, empty) }
}

/** Returns the key range that covers all generations of a group. */
export function groupRange(group: number): { from: Buffer; to: Buffer } {
  return { from: generationRange(group, 0).from, to: generationRange(group + 1, 0).from }
}

export function systemKey(kind: number, slot: number, key: Uint8Array = new Uint8Array(0)): Buffer {
  return rowKey(SYSTEM_GROUP, 0, { kind, slot, key })
}

/** Returns the key range of the store's internal rows of one kind. */
export function systemRange(kind: number): { from: Buffer; to: Buffer } {
  return { from: systemKey(kind, 0), to: systemKey(kind + 1, 0) }
}

/** Wraps the bytes in a `Buffer` without copying, to make its `read*` methods available. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
