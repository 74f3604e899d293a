// Builds the reply to a direct GET.
import { isUtf8 } from 'node:buffer'
import { headerBytesOf, isBinary, isString, redisStringOf, wrongType } from '@quorate/commands'
import type { Value } from '@quorate/protocol'
import { encodeBulk, EncodedReply, type PortReply } from '../protocol/reply.ts'

/** `encodeBulk` can skip a header of up to this length. */
const SKIPPED_BYTES_MAX = 4

/** Strings and binary values are copied directly, because even a view of them would take as long as the read itself. */
export function replyOfStored(value: Value): PortReply {
  if (value.type === 'integer') return redisStringOf(value)
  const { bytes } = value
  const start = headerBytesOf(bytes)
  if (start > 0 && start <= SKIPPED_BYTES_MAX) {
    const reply = encodeBulk(bytes, start)
    // The decoder replaces invalid UTF-8 in a string, and GET must return the same value as other commands.
    if (isBinary(bytes) || isUtf8(reply)) return new EncodedReply(reply)
  }
  return isString(value) ? redisStringOf(value) : wrongType
}
