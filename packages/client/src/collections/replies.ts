// Converts the replies of Redis commands to the results and errors of calls on collections.
import {
  DoubleReply,
  elementFormats,
  ErrorReply,
  QuorateError,
  type Reply,
  UNREADABLE_ELEMENT,
} from '@quorate/protocol'
import { errorOf } from '../calls/failures.ts'
import { failureOfCollection, isLostReply } from '../calls/program-failures.ts'
import { unreadableElement } from './element-codec.ts'

export function errorOfReply(reply: ErrorReply): QuorateError {
  if (reply.text.startsWith(UNREADABLE_ELEMENT))
    return unreadableElement(reply.text.endsWith('json') ? 'json' : 'text')
  const failure = failureOfCollection(reply)
  if (isLostReply(reply))
    return new QuorateError('TIMEOUT', 'unknown', failure.message, { hint: 'do not repeat the call' })
  return errorOf(failure, 'not-done')
}

/** @throws QuorateError if the reply is an error. */
export function succeeded(reply: Reply | undefined): Reply {
  if (reply instanceof ErrorReply) throw errorOfReply(reply)
  return reply === undefined ? unexpected() : reply
}

/** A write may have been executed, whatever a faulty node has replied. */
export function unexpected(): never {
  throw new QuorateError(
    'BAD_FRAME',
    'unknown',
    'the node has sent a reply of another type than the command has',
  )
}

export const countIn = (reply: Reply): number => (typeof reply === 'number' ? reply : unexpected())

export const isPositive = (reply: Reply): boolean => countIn(reply) > 0

export const bytesIn = (reply: Reply | undefined): Buffer => (Buffer.isBuffer(reply) ? reply : unexpected())

export const listIn = (reply: Reply | undefined): readonly Reply[] =>
  Array.isArray(reply) ? reply : unexpected()

export function scoreIn(reply: Reply): number {
  const printed = reply instanceof DoubleReply ? reply.printed : unexpected()
  return printed.endsWith('inf') ? Number(printed.replace('inf', 'Infinity')) : Number(printed)
}

/** Decodes a member or a field. */
export function nameIn(reply: Reply | undefined): string {
  const bytes = bytesIn(reply)
  try {
    return elementFormats.text(bytes)
  } catch (cause) {
    throw new QuorateError(
      'VALUE_INVALID',
      'not-done',
      'the collection has a member or a field that is not UTF-8',
      {
        hint: 'read it with a Redis client',
        cause,
      },
    )
  }
}
