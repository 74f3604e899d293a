// Decodes the end of a program into the union on which the port chooses its route. No later step reads the text of an error.
//
// Leaders send errors as text, so this file also reads the limit of a refusal and the cause of an error, such as `notAllowed`. A script can
// return any error, so its reply never gets a cause.
import assert from 'node:assert/strict'
import { type LimitName, limitOf } from '@quorate/redis-commands'
import {
  decodeLimitError,
  decodeProgramReply,
  ErrorReply,
  pinnedDatabases,
  type ProgramReply,
  type ProgramResult,
  type VersionRange,
} from '@quorate/protocol'
import type { ClientState } from '../context.ts'
import { ScriptError, withCause } from '../protocol/error-causes.ts'
import { reportProgram } from '../state/command-work.ts'
import type { PreparedCommand } from './prepare.ts'
import { type ProgramReplies, TRANSCODED_BYTES_MIN, transcodeProgramReply } from './transcode.ts'

export interface TooLargeReply {
  readonly type: 'tooLarge'
  /** Null if the refusal names none. */
  readonly limit: LimitName | null
  readonly error: ErrorReply
}

export type PortProgramReply =
  | ProgramReplies
  | TooLargeReply
  | Exclude<ProgramReply, { type: 'ran' | 'tooLarge' }>

const pinnedFull = new ErrorReply(
  "OOM locks and other non-evictable entries have reached their limit (10% of their shard's share of --max-bytes): delete some, raise --max-bytes, or name the locks with: quorate redis --lock-prefixes PREFIXES; nothing was done",
)

const cacheFull = new ErrorReply(
  'OOM the shard of this key has reached its share of --max-bytes, and the cache has the policy noeviction: delete keys, or raise --max-bytes; nothing was done',
)

/** The command line knows a database only under its number at the plain port. */
function databaseFull(stored: number): ErrorReply {
  const number = pinnedDatabases.findIndex((one) => one.number === stored)
  if (number < 0) return cacheFull
  return new ErrorReply(
    'OOM this database has reached its limit (half of --max-bytes), and its policy evicts nothing more: delete keys, raise --max-bytes, ' +
      `or for a cache run: quorate redis --eviction-policy ${number}=allkeys-lru (--lock-prefixes keeps its locks); nothing was done`,
  )
}

/** Also credits the leader's work to the commands, even if the run was discarded. */
export function decodeResult(
  result: ProgramResult,
  commands: readonly PreparedCommand[],
  client: ClientState,
): PortProgramReply | Promise<PortProgramReply> {
  const report = (reply: PortProgramReply): PortProgramReply => {
    // A program that the client itself has refused has cost the leader nothing.
    const workUs = result.workUs?.[0] ?? 0
    reportProgram(commands, client.work, workUs, reply.type === 'ran' ? reply.replies.length : 0)
    return reply
  }
  const reply = replyIn(result, commands, client)
  return reply instanceof Promise ? reply.then(report) : report(reply)
}

function replyIn(
  { status, reply, versions }: ProgramResult,
  commands: readonly PreparedCommand[],
  client: ClientState,
): PortProgramReply | Promise<PortProgramReply> {
  switch (status) {
    case 'replied':
      return reply.length < TRANSCODED_BYTES_MIN
        ? withCauses(decodeProgramReply(reply), commands, versions)
        : transcodeProgramReply(reply, commands, client).then((long) => withCauses(long, commands, versions))
    case 'tooLarge':
      return withCauses({ type: 'tooLarge', error: decodeLimitError(reply) }, commands)
    case 'pinnedFull':
      return { type: 'failed', error: pinnedFull }
    case 'databaseFull':
      return { type: 'failed', error: databaseFull(commands[0]?.database ?? 0) }
    case 'replyInRows':
    case 'replyDropped':
      return assert.fail(`the client has passed on the status ${status}`)
  }
}

/** A script can return or raise any error, so its reply gets no cause. It cannot make a program end as `failed`. */
export function withCauses(
  reply: ProgramReply | ProgramReplies,
  commands: readonly PreparedCommand[],
  versions?: VersionRange,
): PortProgramReply {
  if (reply.type === 'failed') return { type: 'failed', error: withCause(reply.error) }
  if (reply.type === 'tooLarge') return { ...reply, limit: limitOf(reply.error) }
  if (reply.type !== 'ran') return reply
  const replies = reply.replies.map((one, at) => {
    if (!(one instanceof ErrorReply)) return one
    return commands[at]?.script === null ? withCause(one) : new ScriptError(one.text)
  })
  return { type: 'ran', replies, messages: reply.messages, versions }
}
