// The keys of all rows: `group u32 | generation u64 | kind u8 | slot u16 | user key`, big-endian, so that bytes sort as the numbers do.
// The store's own rows have a group number that no replica may have.
import assert from 'node:assert/strict'
import type { StateRow } from './state-store.ts'

/** Bytes before the user key. */
export const KEY_PREFIX_BYTES = 15

/** The group number of the store's own rows; real groups are below it. */
export const SYSTEM_GROUP = 0xffff_ffff

/** Kinds of the store's own rows. The state machine has others (1..250), so that a misplaced row is recognised. */
export const SYSTEM_KIND = { identity: 251, checkpoint: 252, write: 253, head: 254 } as const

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
  bytes.writeUInt32BE(Math.floor(value / TWO_TO_32), offset)
  bytes.writeUInt32BE(value % TWO_TO_32, offset + 4)
}

/** The result may exceed the safe integers if the bytes are damaged: the caller checks. */
export function readUint64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset) * TWO_TO_32 + bytes.readUInt32BE(offset + 4)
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
  key.writeUInt8(kind, 12)
  key.writeUInt16BE(slot, 13)
  key.set(row.key, KEY_PREFIX_BYTES)
  return key
}

function inRange(name: string, value: number, max: number): void {
  if (!Number.isInteger(value) || value < 0 || value > max) assert.fail(`${name} out of range: ${value}`)
}

/** Returns the numbers of a key; null if the bytes are too short for a key. */
export function parseKeyPrefix(key: Uint8Array): RowKeyPrefix | null {
  if (key.length < KEY_PREFIX_BYTES) return null
  const bytes = asBuffer(key)
  return {
    group: bytes.readUInt32BE(0),
    generation: readUint64(bytes, 4),
    kind: bytes.readUInt8(12),
    slot: bytes.readUInt16BE(13),
  }
}

export function userKey(key: Uint8Array): Uint8Array {
  return new Uint8Array(key.buffer, key.byteOffset + KEY_PREFIX_BYTES, key.length - KEY_PREFIX_BYTES)
}

/** Returns bounds for all keys of a generation: at or above `from` and below `to`. */
export function generationRange(group: number, generation: number): { from: Buffer; to: Buffer } {
  const empty = { kind: 0, slot: 0, key: new Uint8Array(0) }
  return { from: rowKey(group, generation, empty), to: rowKey(group, generation + 1, empty) }
}

/** Returns bounds for all keys of a group, whatever the generation. */
export function groupRange(group: number): { from: Buffer; to: Buffer } {
  return { from: generationRange(group, 0).from, to: generationRange(group + 1, 0).from }
}

export function systemKey(kind: number, slot: number, key: Uint8Array = new Uint8Array(0)): Buffer {
  return rowKey(SYSTEM_GROUP, 0, { kind, slot, key })
}

/** Returns bounds for the store's own rows of one kind. */
export function systemRange(kind: number): { from: Buffer; to: Buffer } {
  return { from: systemKey(kind, 0), to: systemKey(kind + 1, 0) }
}

/** Returns the same bytes as a Buffer, for its readers. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
