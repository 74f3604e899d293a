// Reads and writes the strings of a draft. Keys include the prefix of their database.
import { isCollectionHead, type Value, valueLength } from '@quorate/protocol'
import type { CommandContext } from '../command.ts'
import { draftEntry } from '../draft.ts'
import { CommandError, wrongType } from '../errors.ts'
import { plainStringOf, redisStringOf, storedValueOf } from '../values.ts'

const PLAIN_BYTES_PER_WORK = 8_192
/** The cost of reading an object that a native client wrote, which must be decoded and then printed as JSON. */
const DECODED_BYTES_PER_WORK = 32

export const isString = (value: Value): boolean => value.type === 'integer' || !isCollectionHead(value.bytes)

/** The result may be a view of the stored value, so do not modify it. */
export function stringOf({ budget }: CommandContext, value: Value): Buffer {
  if (!isString(value)) throw new CommandError(wrongType)
  const plain = plainStringOf(value)
  budget.charge(valueLength(value) / (plain === null ? DECODED_BYTES_PER_WORK : PLAIN_BYTES_PER_WORK))
  return plain ?? redisStringOf(value)
}

export function readString(context: CommandContext, key: Buffer): Buffer | null {
  const entry = context.draft.get(key)
  return entry === null ? null : stringOf(context, entry.value)
}

export function writeString(
  { draft }: CommandContext,
  key: Buffer,
  text: Buffer,
  expiresAt = 0,
  isLock = false,
): void {
  draft.put(key, draftEntry(storedValueOf(text), expiresAt, isLock, isLock))
}

/** Keeps the deadline and the pin of an existing entry. */
export function replaceString({ draft }: CommandContext, key: Buffer, text: Buffer): void {
  draft.put(key, { expiresAt: 0, pinned: false, ...draft.get(key), value: storedValueOf(text) })
}
