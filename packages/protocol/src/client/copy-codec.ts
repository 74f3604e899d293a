// Encodes and decodes the request and response frames for copying a shard.
import assert from 'node:assert/strict'
import { BadFrameError } from '../bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { FieldReader } from '../bytes/field-reader.ts'
import { type PackableValue, packFrame, unpackFrame } from '../bytes/msgpack-frame.ts'
import type { CopiedFrame, CopyFrame } from '../client-frame.ts'
import type { CopiedEntry, CopyAnswer, ShardCopyRequest } from '../copy.ts'
import { errorCodes } from '../errors.ts'
import { checkedFrame } from '../frame-length.ts'
import { clientFrameTypes, serverFrameTypes } from '../frame-types.ts'
import { limits } from '../limits.ts'
import { skipValue } from '../value.ts'

const requestTypes = ['begin', 'next', 'end', 'raise'] as const
const answerTypes = ['begun', 'entries', 'ended', 'raised', 'refused'] as const

const SLOT_BITS_BYTES = limits.slots / 8
/** `version f64 | expiresAt f64 | pinned u8 | keyLength u16 | valueLength u32`. */
const ENTRY_BYTES = 23

/** Returns the length that an entry adds to a page. */
export const copiedEntryBytes = ({ key, value }: Pick<CopiedEntry, 'key' | 'value'>): number =>
  ENTRY_BYTES + key.length + value.length

export function encodeCopy({ requestId, request }: CopyFrame): Uint8Array {
  return packFrame(clientFrameTypes.copy, [requestId, request.type, requestFields(request)])
}

export function decodeCopy(bytes: Uint8Array): CopyFrame {
  const fields = new FieldReader(unpackFrame(bytes), 3)
  const requestId = fields.natural()
  return { type: 'copy', requestId, request: readRequest(fields.oneOf(requestTypes), fields.array()) }
}

/** Unlike other MessagePack encoders, this does not verify the frame by decoding it, because a shard copy sends many pages. */
export function encodeCopied({ requestId, answer }: CopiedFrame): Uint8Array {
  return checkedFrame(packFrame(serverFrameTypes.copied, [requestId, answer.type, answerFields(answer)]))
}

export function decodeCopied(bytes: Uint8Array): CopiedFrame {
  const fields = new FieldReader(unpackFrame(bytes), 3)
  const requestId = fields.natural()
  return { type: 'copied', requestId, answer: readAnswer(fields.oneOf(answerTypes), fields.array()) }
}

function requestFields(request: ShardCopyRequest): PackableValue[] {
  switch (request.type) {
    case 'begin':
      return [request.group, request.slots]
    case 'next':
    case 'end':
      return [request.copy]
    case 'raise':
      return [request.group, request.ahead]
  }
}

function readRequest(type: ShardCopyRequest['type'], array: readonly unknown[]): ShardCopyRequest {
  const fields = new FieldReader(array, type === 'begin' || type === 'raise' ? 2 : 1)
  switch (type) {
    case 'begin':
      return { type, group: fields.u32(), slots: readSlots(fields) }
    case 'next':
    case 'end':
      return { type, copy: fields.natural() }
    case 'raise':
      return { type, group: fields.u32(), ahead: fields.natural(limits.moveMax) }
  }
}

function answerFields(answer: CopyAnswer): PackableValue[] {
  switch (answer.type) {
    case 'begun': {
      const { copy, index, clock, lastVersion, slots, count, bytes } = answer
      return [copy, index, clock, lastVersion, slots, count, bytes]
    }
    case 'entries':
      return [answer.isLast, encodeEntries(answer.entries)]
    case 'ended':
      return []
    case 'raised':
      return [answer.lastVersion, answer.clock]
    case 'refused':
      return [answer.code, answer.leader, answer.message]
  }
}

const answerLengths = { begun: 7, entries: 2, ended: 0, raised: 2, refused: 3 } as const

function readAnswer(type: CopyAnswer['type'], array: readonly unknown[]): CopyAnswer {
  const fields = new FieldReader(array, answerLengths[type])
  switch (type) {
    case 'begun': {
      const copy = fields.natural()
      const index = fields.natural(limits.logIndexMax)
      const clock = fields.natural(limits.logTimeMsMax)
      const lastVersion = fields.natural()
      const slots = readSlots(fields)
      return {
        type,
        copy,
        index,
        clock,
        lastVersion,
        slots,
        count: fields.natural(),
        bytes: fields.natural(),
      }
    }
    case 'entries': {
      const isLast = fields.flag()
      return { type, entries: decodeEntries(fields.copy()), isLast }
    }
    case 'ended':
      return { type }
    case 'raised':
      return { type, lastVersion: fields.natural(), clock: fields.natural(limits.logTimeMsMax) }
    case 'refused': {
      const code = fields.oneOf(errorCodes)
      const leader = fields.textOrNull(1, limits.addressBytes)
      return { type, code, leader, message: fields.text(0, limits.messageBytes) }
    }
  }
}

function readSlots(fields: FieldReader): Uint8Array {
  const slots = fields.copy()
  return slots.length === SLOT_BITS_BYTES ? slots : fields.fail('slot bitmap has the wrong length')
}

function encodeEntries(entries: readonly CopiedEntry[]): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, entry) => sum + copiedEntryBytes(entry), 0))
  for (const { key, value, version, expiresAt, pinned } of entries) {
    if (key.length === 0 || key.length > limits.storedKeyBytes)
      assert.fail(`key length out of range: ${key.length} bytes`)
    writer.positive(version, 'version')
    writer.natural(expiresAt, 'expiresAt')
    writer.flag(pinned)
    writer.u16(key.length, 'key length')
    writer.u32(value.length, 'value length')
    writer.raw(key)
    writer.raw(value)
  }
  return writer.finish()
}

/** Decodes the entries of a page. They are views of `bytes`. */
function decodeEntries(bytes: Uint8Array): CopiedEntry[] {
  const reader = new ByteReader(bytes)
  const entries: CopiedEntry[] = []
  while (reader.remaining > 0) {
    const version = reader.positive()
    const expiresAt = reader.natural()
    const pinned = reader.flag()
    const keyLength = reader.u16()
    const valueLength = reader.u32()
    if (keyLength === 0 || keyLength > limits.storedKeyBytes)
      throw new BadFrameError('key length out of range')
    const key = reader.view(keyLength)
    const valueAt = reader.offset
    skipValue(reader, valueLength)
    entries.push({ key, value: bytes.subarray(valueAt, valueAt + valueLength), version, expiresAt, pinned })
  }
  return entries
}
