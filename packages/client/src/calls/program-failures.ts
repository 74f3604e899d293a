// Converts the ways in which a leader refuses a native client's program.
import {
  describeOverload,
  type ErrorCode,
  type ErrorReply,
  pinnedDatabaseOf,
  type ProgramStatus,
} from '@quorate/protocol'
import type { Failure } from './outcome.ts'

/** Returns null unless the status says that the program found no room. */
export function quotaFailureOf(status: ProgramStatus, key: Uint8Array): Failure | null {
  if (status === 'databaseFull' && pinnedDatabaseOf(key) === undefined)
    return { code: 'OVERLOADED', reason: 'cache_full', message: describeOverload('cache_full') }
  if (status !== 'pinnedFull' && status !== 'databaseFull') return null
  return {
    code: 'OVERLOADED',
    reason: 'protected_entries',
    message: 'the quota of entries that are never evicted is used up',
  }
}

/** The first pattern that matches a Redis error decides. */
const codes: readonly (readonly [RegExp, ErrorCode])[] = [
  [/^NOPERM/, 'NOT_ALLOWED'],
  [/^WRONGTYPE/, 'WRONG_TYPE'],
  // A leader of 0.12.0 knows neither the internal commands nor the flag `abortsOnError`.
  [/^ERR (unknown command|the leader could not run the command: BadFrameError)/, 'MIXED_VERSIONS'],
  [/^OOM the shard keeps too many large replies/, 'OVERLOADED'],
  [/^OOM|\(limit: |too much at once/, 'VALUE_TOO_LARGE'],
  [/not an integer|not a number/, 'NOT_A_NUMBER'],
  [/would overflow/, 'OVERFLOW'],
  [/reserved for the pages/, 'KEY_INVALID'],
]

/** Whether the error takes the place of a stored reply that has expired. After any other, the command has changed nothing. */
export const isLostReply = ({ text }: ErrorReply): boolean => text.startsWith('ERR the command was executed')

/** Converts a Redis error. */
export function failureOfReply(reply: ErrorReply): Failure {
  const text = Buffer.from(reply.text, 'latin1').toString()
  const code = codes.find(([pattern]) => pattern.test(text))?.[1] ?? 'VALUE_INVALID'
  const message = text
    .replace(/^[A-Z]+ /, '')
    .replace('the command, script or transaction', 'the operation')
    .replace('HSCAN, SSCAN or ZSCAN', 'for await')
    .replace('the --redis port', 'a database')
  // The reply quotes the whole key, which a message must not show.
  return { code, message: code === 'NOT_ALLOWED' ? message.replace(/ ".*"/s, '') : message }
}

const collectionHints: Partial<Readonly<Record<ErrorCode, string>>> = {
  WRONG_TYPE:
    'read a plain value with get, and open a collection with the method of its type: sortedSet, list, hash or stringSet',
  VALUE_TOO_LARGE:
    'read a smaller range or iterate with for await, and add less in one call; a collection that outgrows the cache needs a database',
  VALUE_INVALID: 'delete the key',
  KEY_INVALID: 'use another key',
  NOT_A_NUMBER: 'incr needs a field that holds an integer, or a score whose sum is a number',
}

/** Like `failureOfReply`, for a call on a collection. */
export function failureOfCollection(reply: ErrorReply): Failure {
  const failure = failureOfReply(reply)
  return { ...failure, hint: collectionHints[failure.code] }
}
