// Runs a program to completion, at its slot's leader if possible and otherwise in the fallback (docs/internals/redis-port.md).
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import {
  CommandError,
  decodeLimitError,
  decodeProgramReply,
  encodeProgram,
  ErrorReply,
  isPinnedDatabase,
  type ProgramBody,
  programBytes,
  programLimitError,
  type ProgramReply,
  type PublishedMessage,
  type Reply,
} from '@quorate/commands'
import { levels, pinnedDatabaseOf, type Program, programLimits } from '@quorate/protocol'
import { checkSlots } from '../cluster/slots.ts'
import type { Context, Request } from '../context.ts'
import { databaseFull, pinnedFull } from '../keyspace/pinned-writes.ts'
import { runInFallback } from './fallback.ts'
import {
  onlyReads,
  type PortProgram,
  type PreparedCommand,
  prepareCommand,
  programOf,
  withScripts,
} from './prepare.ts'

export type ProgramReplies = Extract<ProgramReply, { type: 'ran' }>

/** How often a program may switch slots. A script that builds its first key from the time could pick a new slot on every run. */
const SLOT_CHANGES_MAX = 3
/** The errors with which a single command can make a whole shared program fail. */
const COMMAND_REFUSALS = new Set(['NOT_ALLOWED', 'DISK_FULL', 'ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])
/** The errors with which `transact` refuses the fallback's changes for their number or size. */
const SIZE_REFUSALS = new Set(['ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])

/** Runs one valid command as a program of its own. */
export async function runAsProgram(request: Request, context: Context): Promise<Reply> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  if (command.script === null) checkSlots(command.keys)
  const [reply = null] = await runCommands(context, programOf([command]))
  return reply
}

/** Runs a non-transactional program and publishes its messages. Resolves with the replies of the commands that ran (at least one). */
export async function runCommands(context: Context, program: PortProgram): Promise<readonly Reply[]> {
  let result: ProgramReplies | null
  try {
    result = await runProgram(context, program)
  } catch (error) {
    if (!isShared(program) || !mayConcernOneCommand(error)) throw error
    result = await runProgram(context, firstOnly(program))
  }
  assert(result !== null, 'only a transaction watches keys')
  if (result.messages.length > 0) await publishAll(context, result.messages)
  return result.replies
}

/** Publishes the messages and ignores failures. A stopping node may drop messages, but the client must still learn of the commit. */
export async function publishAll(
  { subscriber }: Context,
  messages: readonly PublishedMessage[],
): Promise<void> {
  await Promise.allSettled(messages.map(async ({ message }) => subscriber.client.publish(message)))
}

/**
 * Runs a program at its slot's leader, or in the fallback if the leader cannot run it. Resolves with the replies and the messages that the
 * caller must publish, or with null if a watched key has changed.
 * @throws CommandError if the program had no effect, or QuorateError.
 */
export async function runProgram(context: Context, given: PortProgram): Promise<ProgramReplies | null> {
  let program = given
  for (let changes = 1; ; changes += 1) {
    const isReadOnly = onlyReads(program)
    let reply = await runAtLeader(context, program, { isReadOnly })
    if (reply?.type === 'tooLarge' && isShared(program)) return runProgram(context, firstOnly(program))
    if (reply === null || reply.type === 'tooLarge') reply = await runElsewhere(context, program, reply)
    if (reply?.type === 'ran') return reply
    if (reply?.type === 'watchFailed') return null
    if (reply?.type === 'failed' || reply?.type === 'tooLarge') throw new CommandError(reply.error)
    if (reply?.type !== 'otherSlot')
      throw new CommandError('ERR collections need a finalized upgrade; nothing was done')
    program = { ...firstOnly(program), key: reply.key, mayChangeSlot: changes < SLOT_CHANGES_MAX }
  }
}

/** Continues a program that the leader has not run. `refusal` is null unless the program was too large for the leader. */
async function runElsewhere(
  context: Context,
  program: PortProgram,
  refusal: Extract<ProgramReply, { type: 'tooLarge' }> | null,
): Promise<ProgramReply | null> {
  const reply = await runInFallback(context, program).catch((error: unknown) => {
    if (refusal !== null && error instanceof QuorateError && SIZE_REFUSALS.has(error.code)) return refusal
    throw error
  })
  if (reply !== null) return reply
  // The fallback cannot handle collections. Retry as a writing program, which may yield and may raise the cluster's level.
  return refusal === null || onlyReads(program)
    ? runAtLeader(context, program, { isReadOnly: false, raisesLevel: true })
    : refusal
}

/** Resolves with null if the program has no slot yet, or if the cluster is too old for programs. */
export async function runAtLeader(
  context: Context,
  program: PortProgram,
  options: Omit<Program, 'key' | 'body'>,
  body: ProgramBody = program,
): Promise<ProgramReply | null> {
  const { key } = program
  if (key === null) return null
  const { isReadOnly, raisesLevel = false } = options
  const lacksLevel = !isReadOnly && !raisesLevel && !context.hasLevel(levels.programs)
  // Do not send a program that the leader would refuse. If the leader died before answering, the outcome would be unknown, and it would be
  // unsafe to use the fallback.
  if (lacksLevel && pinnedDatabaseOf(key) === undefined) return null
  const bytes = programBytes(body)
  if (bytes > programLimits.bodyBytes)
    return { type: 'tooLarge', error: programLimitError('argument_bytes', bytes) }
  // An error in place of a pop's reply would lose the element, so the client outlasts an outage for as long as the connection lives.
  const awaitsReply = program.commands.some(mayPop) ? (): boolean => !context.isEnding() : undefined
  const result = await context.cache.runProgram({
    key,
    body: encodeProgram(body),
    isReadOnly,
    raisesLevel,
    awaitsReply,
  })
  if (result === null) return null
  if (result.status === 'tooLarge') return { type: 'tooLarge', error: decodeLimitError(result.reply) }
  if (result.status !== 'replied')
    throw new CommandError(result.status === 'pinnedFull' ? pinnedFull : databaseFull)
  const reply = decodeProgramReply(result.reply)
  if (reply.type !== 'scriptMissing') return reply
  assert(body.scripts === undefined, 'the leader lacks a script that the program carries')
  return runAtLeader(context, program, options, withScripts(program))
}

/** Queues take jobs with scripts too, as Sidekiq takes its scheduled ones. They live in pinned databases, where other scripts are rare. */
const mayPop = ({ isPop, script, isReadOnly, database }: PreparedCommand): boolean =>
  isPop === true || (script !== null && !isReadOnly && isPinnedDatabase(database))

const isShared = ({ isTransaction, commands }: PortProgram): boolean =>
  isTransaction !== true && commands.length > 1

const firstOnly = (program: PortProgram): PortProgram =>
  isShared(program) ? { ...program, commands: program.commands.slice(0, 1) } : program

/** Returns true if this error from `runCommands` applies only to the first command. No command has run in that case. */
export const mayConcernOneCommand = (error: unknown): boolean =>
  error instanceof CommandError ||
  (error instanceof QuorateError && error.outcome === 'not-done' && COMMAND_REFUSALS.has(error.code))
