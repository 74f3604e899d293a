// The wire format of scans: the request fields that follow the request id, and the page in the answer.
import assert from 'node:assert/strict'
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'
import type { Page, ScanCursor, ScannedEntry, ScanSection } from './scan.ts'
import { nextSlotIn } from '../keys/slot-bitmap.ts'
import { readValue, valueLength, writeValue } from '../values/value.ts'
import { startsWith } from '../bytes/starts-with.ts'

const SLOTS_BYTES = limits.slots / 8
/** `group u32 | slots | afterLength u16 | prefixLength u16 | limit u16`. */
const SECTION_BYTES = 4 + SLOTS_BYTES + 6
/** `keyLength u16 | version f64 | expiresAt f64 | valueLength u32`. */
const ENTRY_BYTES = 22
/** The bit of an entry's `keyLength` that marks the entry as pinned. Real key lengths never use this bit. */
const PINNED = 0x80_00
/** The bit of a request's `limit` that says that `patternLength u8 | pattern` follows. */
const HAS_PATTERN = 0x80_00

export function scanSectionBytes({ after, prefix, pattern }: ScanSection): number {
  return SECTION_BYTES + after.length + prefix.length + (pattern === undefined ? 0 : 1 + pattern.length)
}

/** Returns an upper bound of a page's length on the wire. */
export function pageBytesMax({ entries, next }: Page): number {
  return entries.reduce((sum, entry) => sum + scannedEntryBytes(entry), 2 + cursorBytesMax(next))
}

/** `hasNext bool | slot u16 | length u16 | after`. */
export const cursorBytesMax = (next: ScanCursor | null): number => 5 + (next?.after.length ?? 0)

/** Returns the number of bytes that one entry adds to a page. */
export function scannedEntryBytes({ key, value }: Pick<ScannedEntry, 'key' | 'value'>): number {
  return ENTRY_BYTES + key.length + valueLength(value)
}

export function writeScanSection(writer: ByteWriter, section: ScanSection): void {
  const problem = validateScan(section)
  if (problem !== null) assert.fail(problem)
  const { group, slots, after, prefix, limit, pattern } = section
  writer.u32(group, 'group')
  writer.raw(slots)
  writeKey(writer, after)
  writeKey(writer, prefix)
  if (pattern === undefined) return writer.u16(limit, 'limit')
  writer.u16(limit | HAS_PATTERN, 'limit')
  writer.u8(pattern.length, 'pattern length')
  writer.raw(pattern)
}

/** Reads a scan request. Its byte arrays are *views* of the frame, except for the pattern. */
export function readScanSection(reader: ByteReader): ScanSection {
  const group = reader.u32()
  const slots = reader.view(SLOTS_BYTES)
  const after = reader.view(reader.u16())
  const prefix = reader.view(reader.u16())
  const markedLimit = reader.u16()
  const plain = { group, slots, after, prefix, limit: markedLimit & ~HAS_PATTERN }
  const section = (markedLimit & HAS_PATTERN) === 0 ? plain : { ...plain, pattern: reader.copy(reader.u8()) }
  const problem = validateScan(section)
  return problem === null ? section : reader.fail(problem)
}

function validateScan({ slots, after, prefix, limit }: ScanSection): string | null {
  if (slots.length !== SLOTS_BYTES || nextSlotIn(slots, 0) === limits.slots)
    return 'slot bitmap of a scan is empty or has the wrong length'
  if (prefix.length > limits.storedKeyBytes || after.length > limits.storedKeyBytes)
    return 'scan prefix or cursor too long'
  if (after.length > 0 && !startsWith(after, prefix)) return 'scan cursor does not start with the prefix'
  return limit >= 1 && limit <= limits.scanEntries ? null : 'number of entries out of range'
}

export function writePage(writer: ByteWriter, { entries, next }: Page): void {
  writer.u16(entries.length, 'entries')
  for (const { key, version, value, expiresAt, pinned } of entries) {
    writer.u16(pinned ? key.length | PINNED : key.length, 'key length')
    writer.raw(key)
    writer.positive(version, 'version')
    writer.natural(expiresAt, 'expiresAt')
    writer.u32(valueLength(value), 'value length')
    writeValue(writer, value)
  }
  writeCursor(writer, next)
}

export function writeCursor(writer: ByteWriter, next: ScanCursor | null): void {
  writer.flag(next !== null)
  if (next === null) return
  writer.u16(next.slot, 'slot')
  writeKey(writer, next.after)
}

/** Reads a page. All keys and values are copied out of the frame. */
export function readPage(reader: ByteReader): Page {
  const entries: ScannedEntry[] = []
  const count = reader.u16()
  if (count > limits.scanEntries) reader.fail('number of entries out of range')
  for (let left = count; left > 0; left -= 1) {
    const markedLength = reader.u16()
    const key = readKey(reader, markedLength & ~PINNED)
    if (key.length === 0) reader.fail('empty key')
    const version = reader.positive()
    const expiresAt = reader.natural()
    const entry = { key, version, value: readValue(reader, reader.u32(), 'copy'), expiresAt }
    entries.push((markedLength & PINNED) === 0 ? entry : { ...entry, pinned: true })
  }
  return { entries, next: readCursor(reader) }
}

export function readCursor(reader: ByteReader): ScanCursor | null {
  if (!reader.flag()) return null
  const slot = reader.u16()
  if (slot >= limits.slots) reader.fail('slot out of range')
  return { slot, after: readKey(reader, reader.u16()) }
}

function writeKey(writer: ByteWriter, key: Uint8Array): void {
  writer.u16(key.length, 'key length')
  writer.raw(key)
}

function readKey(reader: ByteReader, length: number): Uint8Array {
  if (length > limits.storedKeyBytes) reader.fail('key length out of range')
  return reader.copy(length)
}
