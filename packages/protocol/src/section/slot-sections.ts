// Sections that move slots from one shard to another (docs/internals/shards.md, "Moving slots").
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import type {
  MoveSection,
  MoveStep,
  PurgeSection,
  SlotDigest,
  StagedEntry,
  StageSection,
} from '../command/slot-move.ts'
import { limits } from '../limits.ts'
import { readValue, valueLength, writeValue } from '../values/value.ts'
import { classIn, entryFlagsOf, isPinnedIn, readEntryFlags } from '../values/entry-class.ts'

const SLOT_BYTES = 2
/** `count f64 | low u32 | high u32`. */
const DIGEST_BYTES = 16
const KEY_LENGTH_BYTES = 2
/** `version f64 | expiresAt f64 | flags u8 | keyLength u16 | valueLength u32`. */
const ENTRY_BYTES = 23

/** A step is encoded as its 1-based position in this list. Logs store these numbers, so only append to the list. */
const steps: readonly MoveStep[] = ['expect', 'freeze', 'accept', 'drop', 'thaw', 'fence', 'own']

const hasVersionAndClock = (step: MoveStep): boolean => step === 'accept' || step === 'own'

/** Returns the number of bytes that one entry adds to a `stage` section. */
export function stagedEntryBytes({ key, value }: Pick<StagedEntry, 'key' | 'value'>): number {
  return ENTRY_BYTES + key.length + valueLength(value)
}

export function moveBodyBytes({ slots, digests, step }: MoveSection): number {
  const common = 1 + 8 + slotsBytes(slots)
  return hasVersionAndClock(step) ? common + digests.length * DIGEST_BYTES + 16 : common
}

export function writeMove(writer: ByteWriter, section: MoveSection): void {
  const { step, move, slots, digests, lastVersion, clock } = section
  writer.u8(steps.indexOf(step) + 1, 'step')
  writer.positive(move, 'move')
  writeSlots(writer, slots)
  if (!hasVersionAndClock(step)) {
    if (digests.length > 0 || lastVersion !== 0 || clock !== 0)
      assert.fail(`move step ${step} must not have seals, a version or a clock`)
    return
  }
  if (digests.length !== (step === 'accept' ? slots.length : 0))
    assert.fail(`wrong number of seals: ${digests.length} for ${slots.length} slots`)
  if (clock > limits.logTimeMsMax) assert.fail(`log clock out of range: ${clock}`)
  for (const digest of digests) writeDigest(writer, digest)
  writer.natural(lastVersion, 'lastVersion')
  writer.natural(clock, 'clock')
}

export function readMove(reader: ByteReader): Omit<MoveSection, 'kind' | 'group'> {
  const step = steps[reader.u8() - 1] ?? reader.fail('unknown slot move step')
  const move = reader.positive()
  const slots = readSlots(reader)
  if (!hasVersionAndClock(step)) return { step, move, slots, digests: [], lastVersion: 0, clock: 0 }
  const digests = step === 'accept' ? slots.map(() => readDigest(reader)) : []
  const lastVersion = reader.natural()
  const clock = reader.natural()
  if (clock > limits.logTimeMsMax) reader.fail('log clock out of range')
  return { step, move, slots, digests, lastVersion, clock }
}

export function stageBodyBytes({ entries, absent }: StageSection): number {
  return 8 + 4 + entries.reduce((sum, entry) => sum + stagedEntryBytes(entry), 0) + keysBytes(absent)
}

export function writeStage(writer: ByteWriter, { move, entries, absent }: StageSection): void {
  const rows = entries.length + absent.length
  if (rows === 0 || rows > limits.movedRows) assert.fail(`number of staged rows out of range: ${rows}`)
  writer.positive(move, 'move')
  writer.u32(entries.length, 'entries')
  for (const { key, version, value, expiresAt, pinned, entryClass } of entries) {
    writer.positive(version, 'version')
    writer.natural(expiresAt, 'expiresAt')
    writer.u8(entryFlagsOf(pinned, entryClass), 'flags')
    writer.u16(checkedKey(key).length, 'key length')
    writer.u32(valueLength(value), 'value length')
    writer.raw(key)
    writeValue(writer, value)
  }
  writeKeys(writer, absent)
}

/** Reads the body of a `stage` section. Keys and values are views of the payload. */
export function readStage(reader: ByteReader, hasClasses: boolean): Omit<StageSection, 'kind' | 'group'> {
  const move = reader.positive()
  const count = reader.u32()
  if (count > limits.movedRows) reader.fail('number of staged rows out of range')
  const entries: StagedEntry[] = []
  for (let left = count; left > 0; left -= 1) entries.push(readEntry(reader, hasClasses))
  const absent = readKeys(reader, limits.movedRows - count)
  if (count + absent.length === 0) reader.fail('stage section has no rows')
  return { move, entries, absent }
}

export function purgeBodyBytes({ slots, keys }: PurgeSection): number {
  return 8 + slotsBytes(slots) + keysBytes(keys)
}

export function writePurge(writer: ByteWriter, { move, slots, keys }: PurgeSection): void {
  if (keys.length > limits.movedRows) assert.fail(`too many rows in a purge section: ${keys.length}`)
  writer.positive(move, 'move')
  writeSlots(writer, slots)
  writeKeys(writer, keys)
}

/** Reads the body of a `purge` section. Keys are views of the payload. */
export function readPurge(reader: ByteReader): Omit<PurgeSection, 'kind' | 'group'> {
  const move = reader.positive()
  const slots = readSlots(reader)
  return { move, slots, keys: readKeys(reader, limits.movedRows) }
}

export function slotsBytes(slots: readonly number[]): number {
  return 2 + slots.length * SLOT_BYTES
}

export function digestsBytes(digests: readonly SlotDigest[]): number {
  return 2 + digests.length * DIGEST_BYTES
}

/** Writes a set of slots, which must be ascending. */
export function writeSlots(writer: ByteWriter, slots: readonly number[], minCount = 1): void {
  const problem = validateSlots(slots, minCount)
  if (problem !== null) assert.fail(problem)
  writer.u16(slots.length, 'slots')
  for (const slot of slots) writer.u16(slot, 'slot')
}

export function readSlots(reader: ByteReader, minCount = 1): number[] {
  const count = reader.u16()
  if (count > limits.slots) reader.fail('number of slots out of range')
  const slots: number[] = []
  for (let left = count; left > 0; left -= 1) slots.push(reader.u16())
  const problem = validateSlots(slots, minCount)
  return problem === null ? slots : reader.fail(problem)
}

export function writeDigest(writer: ByteWriter, { count, low, high }: SlotDigest): void {
  writer.natural(count, 'count')
  writer.u32(low, 'low')
  writer.u32(high, 'high')
}

export function readDigest(reader: ByteReader): SlotDigest {
  return { count: reader.natural(), low: reader.u32(), high: reader.u32() }
}

function validateSlots(slots: readonly number[], minCount: number): string | null {
  if (slots.length < minCount) return 'empty slot list'
  let before = -1
  for (const slot of slots) {
    if (slot <= before || slot >= limits.slots) return 'slots are out of range or not ascending'
    before = slot
  }
  return null
}

function readEntry(reader: ByteReader, hasClasses: boolean): StagedEntry {
  const version = reader.positive()
  const expiresAt = reader.natural()
  const flags = readEntryFlags(reader, hasClasses)
  const keyLength = readKeyLength(reader)
  const valueBytes = reader.u32()
  const key = reader.view(keyLength)
  return {
    key,
    version,
    value: readValue(reader, valueBytes, 'view'),
    expiresAt,
    pinned: isPinnedIn(flags),
    entryClass: classIn(flags),
  }
}

function keysBytes(keys: readonly Uint8Array[]): number {
  return keys.reduce((sum, key) => sum + KEY_LENGTH_BYTES + key.length, 4)
}

function writeKeys(writer: ByteWriter, keys: readonly Uint8Array[]): void {
  writer.u32(keys.length, 'keys')
  for (const key of keys) {
    writer.u16(checkedKey(key).length, 'key length')
    writer.raw(key)
  }
}

function readKeys(reader: ByteReader, maxCount: number): Uint8Array[] {
  const count = reader.u32()
  if (count > maxCount) reader.fail('number of rows out of range')
  const keys: Uint8Array[] = []
  for (let left = count; left > 0; left -= 1) keys.push(reader.view(readKeyLength(reader)))
  return keys
}

function readKeyLength(reader: ByteReader): number {
  const length = reader.u16()
  if (length === 0 || length > limits.storedKeyBytes) reader.fail('key length out of range')
  return length
}

function checkedKey(key: Uint8Array): Uint8Array {
  if (key.length === 0 || key.length > limits.storedKeyBytes)
    assert.fail(`key length out of range: ${key.length} bytes`)
  return key
}
