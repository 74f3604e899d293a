// Reads and writes the strings of a draft. Keys include the prefix of their database.
import { isCollectionHead, isLargeValueHead, limits, type Value, valueLength } from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import type { CommandContext } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError, valueTooLarge, wrongType } from '../errors.ts'
import { plainStringOf, redisStringOf, storedValueOf } from '../values.ts'
import { largeHeadOf, readLargeRange, wholeValueOf, writeValue } from './large-value.ts'

const PLAIN_BYTES_PER_WORK = 8_192
/** The cost of reading an object that a native client wrote, which must be decoded and then printed as JSON. */
const DECODED_BYTES_PER_WORK = 32

/** A string whose length is known, and whose bytes are read on demand. */
export interface StringRanges {
  readonly length: number
  /** The offsets are not negative, and may lie beyond the end. The result may be a view, so do not modify it. */
  subarray(from: number, to: number): Buffer
}

/** Also true for the head of a large value. */
export const isString = (value: Value): boolean =>
  value.type === 'integer' || !isCollectionHead(value.bytes) || isLargeValueHead(value.bytes)

/** `stored` is the value of the key's entry. The result may be a view of it, so do not modify it. */
export function stringOf(context: CommandContext, key: Buffer, stored: Value): Buffer {
  if (!isString(stored)) throw new CommandError(wrongType)
  const value = wholeValueOf(context, key, stored)
  const plain = plainStringOf(value)
  context.budget.charge(valueLength(value) / (plain === null ? DECODED_BYTES_PER_WORK : PLAIN_BYTES_PER_WORK))
  return plain ?? redisStringOf(value)
}

export function readString(context: CommandContext, key: Buffer): Buffer | null {
  const entry = context.draft.get(key)
  return entry === null ? null : stringOf(context, key, entry.value)
}

/** For commands that need only the length or a part of a string, which may be large. A missing key is an empty string. */
export function openString(context: CommandContext, key: Buffer): StringRanges {
  const entry = context.draft.get(key)
  if (entry === null) return EMPTY_BUFFER
  const head = largeHeadOf(entry.value)
  if (head === null || head.textAt === 0) return stringOf(context, key, entry.value)
  const offsetOf = (at: number): number => Math.min(head.textAt + at, head.length)
  return {
    length: head.length - head.textAt,
    subarray: (from, to) => readLargeRange(context, key, head, offsetOf(from), offsetOf(Math.max(from, to))),
  }
}

function checkedValueOf(text: Buffer): Value {
  if (text.length > limits.largeValueBytes) throw new CommandError(valueTooLarge)
  return storedValueOf(text)
}

export function writeString(
  context: CommandContext,
  key: Buffer,
  text: Buffer,
  expiresAt = 0,
  isLock = false,
): void {
  writeValue(context, key, draftEntry(checkedValueOf(text), expiresAt, isLock, isLock))
}

/** Keeps the deadline and the pin of an existing entry. */
export function replaceString(context: CommandContext, key: Buffer, text: Buffer): void {
  const before = context.draft.get(key)
  writeValue(context, key, { expiresAt: 0, pinned: false, ...before, value: checkedValueOf(text) })
}
