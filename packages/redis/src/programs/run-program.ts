// Runs a program to completion, wherever it fits (docs/internals/redis-port.md, "Programs").
//
// Scripts travel as their SHA-1, and as texts if the leader lacks one. A script whose first key is in another slot is sent there. A single
// command or transaction that is too large becomes a large call. While a node asks its peers for a script, the connection starts no later
// command.
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import { CommandError, ErrorReply, type PublishedMessage } from '@quorate/commands'
import { checkSlots } from '../cluster/slots.ts'
import type { Context, Request } from '../context.ts'
import type { CommandReply } from '../protocol/reply.ts'
import type { PortProgramReply, TooLarge } from './decode-reply.ts'
import { runAsLarge, runAtLeader } from './leader.ts'
import { addsManyMembers, runAsLargeFirst, tooManyMembers } from './many-members.ts'
import { onlyReads, type PortProgram, prepareCommand, programOf } from './prepare.ts'
import { isWorthProbing, probe } from './probe.ts'
import { readAtPort, runWithoutKeys } from './run-at-port.ts'
import type { ProgramReplies } from './transcode.ts'

/** How often a program may switch slots. A script that builds its first key from the time could pick a new slot on every run. */
const SLOT_CHANGES_MAX = 3
/** The errors with which a single command can make a program of several commands fail. */
const COMMAND_REFUSALS = new Set(['NOT_ALLOWED', 'DISK_FULL', 'ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])

export type ProgramOutcome =
  /** All commands of a transaction have run, and otherwise at least the first. The caller must publish the messages. */
  | ProgramReplies
  | { readonly type: 'watchFailed' }
  /** Nothing has run. Any one of the commands may be the cause. */
  | { readonly type: 'refused'; readonly error: CommandError | QuorateError }

/** Runs one valid command as a program of its own. */
export async function runAsProgram(request: Request, context: Context): Promise<CommandReply> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  if (command.script === null) checkSlots(command.keys)
  return runOne(context, programOf([command], context))
}

/** Runs a program of one command, and publishes its messages. */
export async function runOne(context: Context, program: PortProgram): Promise<CommandReply> {
  const outcome = await runProgram(context, program)
  if (outcome.type === 'refused') throw outcome.error
  assert(outcome.type === 'ran', 'a command watches keys')
  if (outcome.messages.length > 0) await publishAll(context, outcome.messages)
  return outcome.replies[0] ?? null
}

/** Publishes the messages and ignores failures. A stopping node may drop messages, but the client must still learn of the commit. */
export async function publishAll(
  { subscriber }: Context,
  messages: readonly PublishedMessage[],
): Promise<void> {
  await Promise.allSettled(messages.map(async ({ message }) => subscriber.client.publish(message)))
}

/** `sent` is the reply of the leader, if the caller has already sent the program. Rejects if the call has failed for all commands. */
export async function runProgram(
  context: Context,
  given: PortProgram,
  sent: Promise<PortProgramReply> | null = null,
): Promise<ProgramOutcome> {
  let program = given
  for (let changes = 0; ;) {
    let reply: PortProgramReply
    try {
      reply = await (program === given && sent !== null ? sent : runFirstAttempt(context, program))
      if (reply.type === 'tooLarge' && !isDivisible(program))
        reply = await runOversized(context, program, reply)
    } catch (error) {
      if (!mayConcernOneCommand(error)) throw error
      return { type: 'refused', error }
    }
    switch (reply.type) {
      case 'ran':
        if (reply.replies.length > 1) countHotKeys(context, program, reply.replies.length)
        return reply
      case 'watchFailed':
        return reply
      case 'failed':
      case 'tooLarge':
        return { type: 'refused', error: new CommandError(reply.error) }
      case 'otherSlot': {
        changes += 1
        const mayChangeSlot = changes < SLOT_CHANGES_MAX
        // The versions of another shard say nothing about the declared keys.
        program = { ...firstOnly(program), key: reply.key, mayChangeSlot, reportsVersions: false }
        break
      }
      case 'scriptMissing':
        assert.fail('a script is missing although the program carries it')
    }
  }
}

/** Counts the first key of each command that has run, except for the program's own key, which the leader has counted. */
function countHotKeys({ server }: Context, { commands }: PortProgram, ran: number): void {
  const counts = server.hotKeyCounts?.()
  if (counts == null) return
  const firstKeys = commands.slice(0, ran).flatMap(({ keys }) => keys.slice(0, 1))
  for (const key of firstKeys.slice(1)) counts.add(key)
}

function runFirstAttempt(context: Context, program: PortProgram): Promise<PortProgramReply> {
  if (program.key === null) return runWithoutKeys(context, program)
  if (addsManyMembers(program.commands))
    return isDivisible(program) ? Promise.resolve(tooManyMembers) : runAsLargeFirst(context, program)
  const options = { isReadOnly: onlyReads(program) }
  if (!isWorthProbing(program)) return runAtLeader(context, program, options)
  return probe(context, program).then((reply) =>
    reply.type === 'ran' ? reply : runAtLeader(context, program, options),
  )
}

/** A refusal changes nothing, so the port tries the other places in turn (docs/internals/redis-port.md, "Large calls"). */
async function runOversized(
  context: Context,
  program: PortProgram,
  first: TooLarge,
): Promise<PortProgramReply> {
  if (program.key === null) return first
  // A program that has merely yielded should neither hold the shard's writes nor wait for the node's only worker.
  const places =
    first.limit === 'read_only_work' ? [readAtPort, runAsWriting, runAsLarge] : [runAsLarge, readAtPort]
  let reply: PortProgramReply = first
  for (const run of places) if (reply.type === 'tooLarge') reply = await run(context, program, reply)
  return reply
}

const runAsWriting = (context: Context, program: PortProgram): Promise<PortProgramReply> =>
  runAtLeader(context, program, { isReadOnly: false })

const isDivisible = ({ isTransaction, commands }: PortProgram): boolean =>
  isTransaction !== true && commands.length > 1

const firstOnly = (program: PortProgram): PortProgram =>
  isDivisible(program) ? { ...program, commands: program.commands.slice(0, 1) } : program

const mayConcernOneCommand = (error: unknown): error is CommandError | QuorateError =>
  error instanceof CommandError ||
  (error instanceof QuorateError && error.outcome === 'not-done' && COMMAND_REFUSALS.has(error.code))
