// Reads and writes the strings of a draft. Keys include the prefix of their database.
import { isUtf8 } from 'node:buffer'
import {
  bufferOf,
  isCollectionHead,
  isLargeValueHead,
  isTaggedValue,
  limits,
  type Value,
  valueLength,
  withoutWindow,
} from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import type { CommandContext } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError, taggedEntry, valueTooLarge, wrongType } from '../errors.ts'
import type { EventName } from '../event-names.ts'
import { headerBytesOf, isBinary, plainStringOf, redisStringOf, storedValueOf } from '../values.ts'
import { ChunkedBytes } from '../formats/chunked-bytes.ts'
import { EditedValue } from '../formats/edited-value.ts'
import { chargeBytes, largeHeadOf, wholeValueOf, writeValue } from './large-value.ts'
import { type ByteRange, ValuePages } from './value-pages.ts'

const PLAIN_BYTES_PER_WORK = 8_192
/** The cost of reading an object that a native client wrote, which must be decoded and then printed as JSON. */
const DECODED_BYTES_PER_WORK = 32
const JOINED_BYTES_PER_WORK = 2_048
/** A row of up to this size is checked and copied whole, which takes no longer than a change of one chunk. */
const SHORT_BYTES_MAX = 1_024

/** A string whose length is known, and whose bytes are read on demand. */
export interface StringRanges {
  readonly length: number
  /** The offsets are not negative, and may lie beyond the end. The result may be a view, so do not modify it. */
  subarray(from: number, to: number): Buffer
}

/** Also true for the head of a large value. */
export const isString = (value: Value): boolean =>
  value.type === 'integer' ||
  value instanceof EditedValue ||
  !isCollectionHead(value.bytes) ||
  isLargeValueHead(value.bytes)

/**
 * Returns null for a collection or a tagged entry. `stored` is the value of the key's entry. The result may be a view of it, so do not
 * modify it.
 */
export function stringOrNull(context: CommandContext, key: Buffer, stored: Value): Buffer | null {
  if (!isString(stored)) return null
  if (stored instanceof EditedValue) context.budget.charge(stored.length / JOINED_BYTES_PER_WORK)
  const whole = wholeValueOf(context, key, stored)
  // Only a large value can still have its stale window here.
  const value =
    whole === stored
      ? whole
      : (withoutWindow({ value: whole, expiresAt: 0 }, context.host.now)?.value ?? whole)
  const plain = plainStringOf(value)
  if (plain === null && value.type === 'bytes' && isTaggedValue(value.bytes)) return null
  context.budget.charge(valueLength(value) / (plain === null ? DECODED_BYTES_PER_WORK : PLAIN_BYTES_PER_WORK))
  return plain ?? redisStringOf(value)
}

/** Works like `stringOrNull`, but fails with `WRONGTYPE` instead of returning null. */
export function stringOf(context: CommandContext, key: Buffer, stored: Value): Buffer {
  const text = stringOrNull(context, key, stored)
  if (text === null) throw new CommandError(isString(stored) ? taggedEntry : wrongType)
  return text
}

export function readString(context: CommandContext, key: Buffer): Buffer | null {
  const entry = context.draft.get(key)
  return entry === null ? null : stringOf(context, key, entry.value)
}

/** Returns the string of a long row that needs no decoding, and null for any other value. A program checks the UTF-8 of a row only once. */
export function longTextOf({ draft, budget }: CommandContext, value: Value): ChunkedBytes | null {
  if (value instanceof EditedValue) return value.content
  if (value.type === 'integer' || value.bytes.length <= SHORT_BYTES_MAX) return null
  const start = headerBytesOf(value.bytes)
  if (start === 0) return null
  const text = bufferOf(value.bytes).subarray(start)
  if (!isBinary(value.bytes) && draft.validUtf8Bytes(value) < text.length) {
    budget.charge(text.length / PLAIN_BYTES_PER_WORK)
    if (!isUtf8(text)) return null
    draft.noteValidUtf8(value, text.length)
  }
  return new ChunkedBytes(text)
}

/**
 * For commands that need only the length or parts of a string, which may be large. Returns null for a missing key. A command that reads
 * several parts names them in `ranges`, so that the leader fetches their pages together.
 */
export function findString(
  context: CommandContext,
  key: Buffer,
  ranges?: readonly ByteRange[],
): StringRanges | null {
  const entry = context.draft.get(key)
  if (entry === null) return null
  const head = largeHeadOf(entry.value)
  if (head === null || head.textAt === 0)
    return longTextOf(context, entry.value) ?? stringOf(context, key, entry.value)
  const offsetOf = (at: number): number => Math.min(head.textAt + at, head.length)
  // STRLEN needs neither the pages nor their owner record.
  let pages: ValuePages | undefined
  const open = (): ValuePages => (pages ??= new ValuePages(context, key, head))
  if (ranges !== undefined) open().load(ranges.map(([from, to]) => [offsetOf(from), offsetOf(to)]))
  return {
    length: head.length - head.textAt,
    subarray: (from, to) => {
      const [start, end] = [offsetOf(from), offsetOf(Math.max(from, to))]
      chargeBytes(context, end - start)
      return open().read(start, end)
    },
  }
}

/** Works like `findString`, but a missing key is an empty string. */
export const openString = (
  context: CommandContext,
  key: Buffer,
  ranges?: readonly ByteRange[],
): StringRanges => findString(context, key, ranges) ?? EMPTY_BUFFER

function checkedValueOf(text: Buffer): Value {
  if (text.length > limits.largeValueBytes) throw new CommandError(valueTooLarge)
  return storedValueOf(text)
}

/** Writes the string as SET does, with its events. */
export function writeString(
  context: CommandContext,
  key: Buffer,
  text: Buffer,
  expiresAt = 0,
  isLock = false,
): void {
  writeValue(context, key, draftEntry(checkedValueOf(text), expiresAt, isLock, isLock))
  context.draft.events?.add('set', key)
  if (expiresAt !== 0) context.draft.events?.add('expire', key)
}

/** Keeps the deadline and the pin of an existing entry. */
export function replaceString(context: CommandContext, key: Buffer, text: Buffer, event: EventName): void {
  const before = context.draft.get(key)
  writeValue(context, key, { expiresAt: 0, pinned: false, ...before, value: checkedValueOf(text) })
  context.draft.events?.add(event, key)
}
