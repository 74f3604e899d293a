// Converts the replies of Redis commands to the results and errors of calls on collections.
import {
  DoubleReply,
  elementFormats,
  type ErrorCode,
  ErrorReply,
  QuorateError,
  type Reply,
  UNREADABLE_ELEMENT,
} from '@quorate/protocol'
import { errorOf } from '../calls/failures.ts'
import { failureOfReply } from '../calls/program-failures.ts'
import { unreadableElement } from './element-codec.ts'

const hints: Partial<Readonly<Record<ErrorCode, string>>> = {
  WRONG_TYPE:
    'read a plain value with get, and open a collection with the method of its type: sortedSet, list, hash or stringSet',
  NOT_A_NUMBER: 'incr needs a field that holds an integer, or a score whose sum is a number',
}

/** The command has changed nothing. */
export function errorOfReply(reply: ErrorReply): QuorateError {
  if (reply.text.startsWith(UNREADABLE_ELEMENT))
    return unreadableElement(reply.text.endsWith('json') ? 'json' : 'text')
  const failure = failureOfReply(reply)
  const hint = hints[failure.code]
  return hint === undefined
    ? errorOf(failure, 'not-done')
    : new QuorateError(failure.code, 'not-done', failure.message, { hint })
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
