// The binary encoding of entries in a backup file. This layout must never change, even if the wire format does.
import {
  classIn,
  type CopiedEntry,
  ENTRY_FLAGS_MAX,
  entryFlagsOf,
  exceedsKeyLimit,
  isPinnedIn,
  limits,
} from '@quorate/protocol'
import { BackupFileError } from './format.ts'

/** `keyLength u16 | valueLength u32 | version f64 | expiresAt f64 | flags u8`. */
const HEAD_BYTES = 23
const BYTES = 0
const INTEGER = 1
const INTEGER_BYTES = 9

export function encodeEntries(entries: readonly CopiedEntry[]): Buffer {
  const bytes = Buffer.allocUnsafe(
    entries.reduce((length, { key, value }) => length + HEAD_BYTES + key.length + value.length, 0),
  )
  let at = 0
  for (const { key, value, version, expiresAt, pinned, entryClass } of entries) {
    bytes.writeUInt16LE(key.length, at)
    bytes.writeUInt32LE(value.length, at + 2)
    bytes.writeDoubleLE(version, at + 6)
    bytes.writeDoubleLE(expiresAt, at + 14)
    bytes[at + 22] = entryFlagsOf(pinned, entryClass)
    bytes.set(key, at + HEAD_BYTES)
    bytes.set(value, at + HEAD_BYTES + key.length)
    at += HEAD_BYTES + key.length + value.length
  }
  return bytes
}

/** Returns entries that are views of `bytes`. @throws BackupFileError */
export function decodeEntries(bytes: Buffer): CopiedEntry[] {
  const entries: CopiedEntry[] = []
  let at = 0
  while (at < bytes.length) {
    if (at + HEAD_BYTES > bytes.length) throw invalidEntry()
    const keyAt = at + HEAD_BYTES
    const valueAt = keyAt + bytes.readUInt16LE(at)
    const end = valueAt + bytes.readUInt32LE(at + 2)
    const version = bytes.readDoubleLE(at + 6)
    const expiresAt = bytes.readDoubleLE(at + 14)
    const flags = bytes.readUInt8(at + 22)
    const key = bytes.subarray(keyAt, valueAt)
    const value = bytes.subarray(valueAt, end)
    const isKey = key.length > 0 && !exceedsKeyLimit(key)
    const areNumbers = Number.isSafeInteger(version) && version > 0 && Number.isSafeInteger(expiresAt)
    if (end > bytes.length || !isKey || !areNumbers || expiresAt < 0 || !isValue(value)) throw invalidEntry()
    if (flags > ENTRY_FLAGS_MAX) throw invalidEntry()
    entries.push({ key, value, version, expiresAt, pinned: isPinnedIn(flags), entryClass: classIn(flags) })
    at = end
  }
  return entries
}

const isValue = (value: Buffer): boolean =>
  value[0] === BYTES
    ? value.length <= limits.valueBytes + 1
    : value[0] === INTEGER && value.length === INTEGER_BYTES && Number.isSafeInteger(value.readDoubleLE(1))

const invalidEntry = (): BackupFileError => new BackupFileError('the backup contains an invalid entry')
