// Runs a program to completion, wherever it fits (docs/internals/redis-port.md, "Programs").
//
// If the leader replies to only the first commands, the rest are sent again. Scripts travel as their SHA-1, and as texts if the leader
// lacks one. A script whose first key is in another slot is sent there. If a program is too large, out of memory or refused, its first
// command is sent alone, and if that is too large, it becomes a large call. While a node asks its peers for a script, the connection
// starts no later command.
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import { CommandError, ErrorReply, limitOf, type PublishedMessage } from '@quorate/commands'
import { checkSlots } from '../cluster/slots.ts'
import type { Context, Request } from '../context.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { type Refusal, runAsLarge, runAtLeader } from './leader.ts'
import { onlyReads, type PortProgram, prepareCommand, programOf } from './prepare.ts'
import { isWorthProbing, probe } from './probe.ts'
import { readAtPort, runWithoutKeys } from './run-at-port.ts'
import type { PortProgramReply, ProgramReplies } from './transcode.ts'

/** How often a program may switch slots. A script that builds its first key from the time could pick a new slot on every run. */
const SLOT_CHANGES_MAX = 3
/** The errors with which a single command can make a program of several commands fail. */
const COMMAND_REFUSALS = new Set(['NOT_ALLOWED', 'DISK_FULL', 'ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])

/** Runs one valid command as a program of its own. */
export async function runAsProgram(request: Request, context: Context): Promise<CommandReply> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  if (command.script === null) checkSlots(command.keys)
  return runOne(context, programOf([command], context))
}

/** Runs a program of one command, and publishes its messages. */
export async function runOne(context: Context, program: PortProgram): Promise<CommandReply> {
  const { replies, messages } = (await runProgram(context, program)) ?? assert.fail('a command watches keys')
  if (messages.length > 0) await publishAll(context, messages)
  return replies[0] ?? null
}

/** Publishes the messages and ignores failures. A stopping node may drop messages, but the client must still learn of the commit. */
export async function publishAll(
  { subscriber }: Context,
  messages: readonly PublishedMessage[],
): Promise<void> {
  await Promise.allSettled(messages.map(async ({ message }) => subscriber.client.publish(message)))
}

/**
 * Resolves with the replies of the commands that ran, and with the messages that the caller must publish. That is all commands of a
 * transaction, and otherwise at least the first. Resolves with null if a watched key has changed. `sent` is the reply of the leader, if
 * the caller has already sent the program.
 * @throws CommandError if the program had no effect, or QuorateError.
 */
export async function runProgram(
  context: Context,
  given: PortProgram,
  sent: Promise<PortProgramReply> | null = null,
): Promise<ProgramReplies | null> {
  let program = given
  for (let changes = 0; ;) {
    let reply: PortProgramReply
    try {
      reply = await (program === given && sent !== null ? sent : runOrdinary(context, program))
      if (reply.type === 'tooLarge' && !isDivisible(program))
        reply = await runOversized(context, program, reply)
      if (reply.type === 'failed' || reply.type === 'tooLarge') throw new CommandError(reply.error)
    } catch (error) {
      if (!isDivisible(program) || !mayConcernOneCommand(error)) throw error
      program = firstOnly(program)
      continue
    }
    if (reply.type === 'ran') return reply
    if (reply.type === 'watchFailed') return null
    assert(reply.type === 'otherSlot', 'a script is missing although the program carries it')
    changes += 1
    const mayChangeSlot = changes < SLOT_CHANGES_MAX
    // The versions of another shard say nothing about the declared keys.
    program = { ...firstOnly(program), key: reply.key, mayChangeSlot, reportsVersions: false }
  }
}

function runOrdinary(context: Context, program: PortProgram): Promise<PortProgramReply> {
  if (program.key === null) return runWithoutKeys(context, program)
  const options = { isReadOnly: onlyReads(program) }
  if (!isWorthProbing(program)) return runAtLeader(context, program, options)
  return probe(context, program).then((unchanged) => unchanged ?? runAtLeader(context, program, options))
}

/** A refusal changes nothing, so the port tries the other places in turn (docs/internals/redis-port.md, "Large calls"). */
async function runOversized(
  context: Context,
  program: PortProgram,
  refusal: Refusal,
): Promise<PortProgramReply> {
  if (program.key === null) return refusal
  if (limitOf(refusal.error) !== 'read_only_work') {
    const large = await runAsLarge(context, program, refusal)
    return large.type === 'tooLarge' ? ((await readAtPort(context, program)) ?? large) : large
  }
  // The program has merely yielded. A few milliseconds of work should neither hold the shard's writes nor wait for the node's only worker.
  const reply =
    (await readAtPort(context, program)) ?? (await runAtLeader(context, program, { isReadOnly: false }))
  return reply.type === 'tooLarge' ? runAsLarge(context, program, reply) : reply
}

const isDivisible = ({ isTransaction, commands }: PortProgram): boolean =>
  isTransaction !== true && commands.length > 1

const firstOnly = (program: PortProgram): PortProgram =>
  isDivisible(program) ? { ...program, commands: program.commands.slice(0, 1) } : program

/** Returns true if this error from `runProgram` applies only to the first command or the transaction. Nothing has run in that case. */
export const mayConcernOneCommand = (error: unknown): boolean =>
  error instanceof CommandError ||
  (error instanceof QuorateError && error.outcome === 'not-done' && COMMAND_REFUSALS.has(error.code))
