// The values of native operations.
import { isUtf8 } from 'node:buffer'
import {
  headerBytesOf,
  isBinary,
  isString,
  redisStringOf,
  STRING_BYTES_MAX,
  taggedEntry,
  wrongType,
} from '@quorate/redis-commands'
import { isLargeValueHead, isTaggedValue, type Value, windowOf } from '@quorate/protocol'
import type { PortRequest } from '../context.ts'
import { encodeBulk, EncodedReply, LONG_BULK_BYTES, type PortReply } from '../protocol/reply.ts'

/** `encodeBulk` can skip a header of up to this length. */
const SKIPPED_BYTES_MAX = 4

/** Returns true for a value that only a program can read: the head of a large string, or a value with a stale window. */
export const needsProgram = (value: Value): boolean =>
  value.type === 'bytes' && (isLargeValueHead(value.bytes) || windowOf(value) !== null)

/** Short strings and binary values are copied directly, because even a view of them would take as long as the read itself. */
export function replyOfStored(value: Value): PortReply {
  if (value.type === 'integer') return redisStringOf(value)
  const { bytes } = value
  const start = headerBytesOf(bytes)
  if (start > 0 && start <= SKIPPED_BYTES_MAX && bytes.length < LONG_BULK_BYTES) {
    const reply = encodeBulk(bytes, start)
    // The decoder replaces invalid UTF-8 in a string, and GET must return the same value as other commands.
    if (isBinary(bytes) || isUtf8(reply)) return new EncodedReply(reply)
  }
  if (isTaggedValue(bytes)) return taggedEntry
  return isString(value) ? redisStringOf(value) : wrongType
}

/** Returns true if an argument is too long for one row, so that only a large program can store it. */
export const exceedsRow = ({ bytes, args }: PortRequest): boolean =>
  bytes > STRING_BYTES_MAX && args.some(({ length }) => length > STRING_BYTES_MAX)
