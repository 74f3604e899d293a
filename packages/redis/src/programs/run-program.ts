// Runs a program to completion: at its slot's leader, in the fallback, or as a large program (docs/internals/redis-port.md, "Programs").
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import {
  CommandError,
  ErrorReply,
  isLiftedWhenLarge,
  limitOf,
  type PublishedMessage,
} from '@quorate/commands'
import { levels } from '@quorate/protocol'
import { checkSlots } from '../cluster/slots.ts'
import type { Context, Request } from '../context.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { runInFallback } from './fallback.ts'
import { mayBeUnknownToLeader, runOnlyInFallback } from './hyperloglog.ts'
import { type Refusal, runAsLarge, runAtLeader } from './leader.ts'
import { onlyReads, type PortProgram, prepareCommand, programOf } from './prepare.ts'
import { isWorthProbing, probe } from './probe.ts'
import { FallbackLimitError } from './transaction-memory.ts'
import type { PortProgramReply, ProgramReplies } from './transcode.ts'

/** How often a program may switch slots. A script that builds its first key from the time could pick a new slot on every run. */
const SLOT_CHANGES_MAX = 3
/** The errors with which a single command can make a whole shared program fail. */
const COMMAND_REFUSALS = new Set(['NOT_ALLOWED', 'DISK_FULL', 'ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])
/** The errors with which `transact` refuses the fallback's changes for their number or size. */
const SIZE_REFUSALS = new Set(['ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])

/** Runs one valid command as a program of its own. */
export async function runAsProgram(request: Request, context: Context): Promise<CommandReply> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  if (command.script === null) checkSlots(command.keys)
  const [reply = null] = await runCommands(context, programOf([command], context.earlierAnswered))
  return reply
}

/** Runs a non-transactional program and publishes its messages. Resolves with the replies of the commands that ran (at least one). */
export async function runCommands(context: Context, program: PortProgram): Promise<readonly CommandReply[]> {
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
 * Runs a program wherever it fits. Resolves with the replies and the messages that the caller must publish, or with null if a watched key
 * has changed.
 * @throws CommandError if the program had no effect, or QuorateError.
 */
export async function runProgram(context: Context, given: PortProgram): Promise<ProgramReplies | null> {
  const skipsLeader = mayBeUnknownToLeader(context, given)
  if (skipsLeader && isShared(given)) return runProgram(context, firstOnly(given))
  let program: PortProgram = { ...given, settings: context.client.settings }
  const unchanged = !skipsLeader && isWorthProbing(program) ? await probe(context, program) : null
  if (unchanged !== null) return unchanged
  for (let changes = 1; ; changes += 1) {
    let reply = await (skipsLeader
      ? runOnlyInFallback(context, program)
      : runAtLeader(context, program, { isReadOnly: onlyReads(program) }))
    if (reply === null || reply.type === 'tooLarge') {
      if (reply !== null && isShared(program)) return runProgram(context, firstOnly(program))
      reply = await runElsewhere(context, program, reply)
      if (reply?.type === 'tooLarge' && isShared(program)) return runProgram(context, firstOnly(program))
    }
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
  refusal: Refusal | null,
): Promise<PortProgramReply | null> {
  if (refusal === null || !prefersLarge(context, program, refusal)) {
    const reply = await runWithoutWorker(context, program, refusal)
    if (reply?.type !== 'tooLarge' || isShared(program)) return reply
    // The fallback's own limits have no name, so the leader's refusal says whether a large program would help.
    return runAsLarge(context, program, limitOf(reply.error) === null ? (refusal ?? reply) : reply)
  }
  const large = await runAsLarge(context, program, refusal)
  if (large.type !== 'tooLarge') return large
  // The fallback needs no upgrade, and reads more strings than a large program may, above all on a node with little memory.
  const reply = await runWithoutWorker(context, program, refusal)
  return reply === null || reply.type === 'tooLarge' ? large : reply
}

/**
 * A large program that may write raises the cluster's level, which ends the way back to 0.4.0, so it is the last resort below that level. A
 * read-only program that has merely yielded is cheaper as a writing one than in the node's only worker thread.
 */
const prefersLarge = (context: Context, program: PortProgram, { error }: Refusal): boolean =>
  isLiftedWhenLarge(error) &&
  limitOf(error) !== 'read_only_work' &&
  (onlyReads(program) || context.hasLevel(levels.largePrograms))

/** Tries the fallback, and then an ordinary writing program if that has a chance. */
async function runWithoutWorker(
  context: Context,
  program: PortProgram,
  refusal: Refusal | null,
): Promise<PortProgramReply | null> {
  const reply = await runInFallback(context, program).catch((error: unknown) => {
    if (isShared(program)) throw error
    if (error instanceof FallbackLimitError) return { type: 'tooLarge', error: error.failure } as const
    if (error instanceof QuorateError && SIZE_REFUSALS.has(error.code)) return null
    throw error
  })
  if (reply !== null) return reply
  // The fallback cannot handle collections. Retry as a writing program, which may yield and may raise the cluster's level.
  return refusal === null || onlyReads(program)
    ? runAtLeader(context, program, { isReadOnly: false, raisesLevel: true })
    : refusal
}

const isShared = ({ isTransaction, commands }: PortProgram): boolean =>
  isTransaction !== true && commands.length > 1

const firstOnly = (program: PortProgram): PortProgram =>
  isShared(program) ? { ...program, commands: program.commands.slice(0, 1) } : program

/** Returns true if this error from `runCommands` applies only to the first command. No command has run in that case. */
export const mayConcernOneCommand = (error: unknown): boolean =>
  error instanceof CommandError ||
  (error instanceof QuorateError && error.outcome === 'not-done' && COMMAND_REFUSALS.has(error.code))
