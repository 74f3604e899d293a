// The layouts of the requests and answers for copying a shard.
import assert from 'node:assert/strict'
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import {
  binary,
  converted,
  flag,
  integer,
  type Layout,
  natural,
  nullable,
  oneOf,
  record,
  u32,
  variants,
} from '../bytes/msgpack-layout.ts'
import type { CopiedEntry, CopyAnswer, ShardCopyRequest } from './copy.ts'
import { errorCodes } from '../errors/errors.ts'
import { address, logTime, message } from '../frame/fields.ts'
import { limits } from '../limits.ts'
import { skipValue } from '../values/value.ts'
import { classIn, entryFlagsOf, isPinnedIn, readEntryFlags } from '../values/entry-class.ts'

const SLOT_BITS_BYTES = limits.slots / 8
/** `version f64 | expiresAt f64 | flags u8 | keyLength u16 | valueLength u32`. */
const ENTRY_BYTES = 23

/** Returns the length that an entry adds to a page. */
export const copiedEntryBytes = ({ key, value }: Pick<CopiedEntry, 'key' | 'value'>): number =>
  ENTRY_BYTES + key.length + value.length

const slots = binary(SLOT_BITS_BYTES, SLOT_BITS_BYTES)

export const copyRequest: Layout<ShardCopyRequest> = variants<ShardCopyRequest>({
  begin: record({ group: u32, slots }),
  next: record({ copy: natural }),
  end: record({ copy: natural }),
  raise: record({ group: u32, ahead: integer(0, limits.moveMax) }),
})

export const copyAnswer: Layout<CopyAnswer> = variants<CopyAnswer>({
  begun: record({
    copy: natural,
    index: integer(0, limits.logIndexMax),
    clock: logTime,
    lastVersion: natural,
    slots,
    count: natural,
    bytes: natural,
  }),
  entries: record({ isLast: flag, entries: converted(binary(), encodeEntries, decodeEntries) }),
  ended: record({}),
  raised: record({ lastVersion: natural, clock: logTime }),
  refused: record({ code: oneOf(errorCodes), leader: nullable(address), message }),
})

function encodeEntries(entries: readonly CopiedEntry[]): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, entry) => sum + copiedEntryBytes(entry), 0))
  for (const { key, value, version, expiresAt, pinned, entryClass } of entries) {
    if (key.length === 0 || key.length > limits.storedKeyBytes)
      assert.fail(`key length out of range: ${key.length} bytes`)
    writer.positive(version, 'version')
    writer.natural(expiresAt, 'expiresAt')
    writer.u8(entryFlagsOf(pinned, entryClass), 'flags')
    writer.u16(key.length, 'key length')
    writer.u32(value.length, 'value length')
    writer.raw(key)
    writer.raw(value)
  }
  return writer.finish()
}

/** Decodes the entries of a page. They are views of `bytes`. */
function decodeEntries(bytes: Uint8Array): readonly CopiedEntry[] {
  const reader = new ByteReader(bytes)
  const entries: CopiedEntry[] = []
  while (reader.remaining > 0) {
    const version = reader.positive()
    const expiresAt = reader.natural()
    const flags = readEntryFlags(reader, true)
    const keyLength = reader.u16()
    const valueLength = reader.u32()
    if (keyLength === 0 || keyLength > limits.storedKeyBytes)
      throw new BadFrameError('key length out of range')
    const key = reader.view(keyLength)
    const valueAt = reader.offset
    skipValue(reader, valueLength)
    entries.push({
      key,
      value: bytes.subarray(valueAt, valueAt + valueLength),
      version,
      expiresAt,
      pinned: isPinnedIn(flags),
      entryClass: classIn(flags),
    })
  }
  return entries
}
