// Runs a program to completion, wherever it fits (docs/internals/redis-port.md, "Routes").
//
// Scripts travel as their SHA-1, and as texts if the leader lacks one. A script whose first key is in another slot is sent there. While a
// node asks its peers for a script, the connection starts no later command.
import assert from 'node:assert/strict'
import { QuorateError } from '@quorate/client'
import { ErrorReply, type PublishedMessage } from '@quorate/protocol'
import { CommandError, isPinnedDatabase } from '@quorate/redis-commands'
import { checkSlots } from '../cluster/slots.ts'
import type { Context, PortRequest } from '../context.ts'
import type { CommandReply } from '../protocol/reply.ts'
import type { PortProgramReply, TooLargeReply } from './decode-reply.ts'
import { probe, runAtLeader, runInWorker } from './leader.ts'
import { isDivisible, type PortProgram, prepareCommand, programOf } from './prepare.ts'
import { type RefusedRoute, type Route, routeOf } from './route.ts'
import { readAtPort } from './run-at-port.ts'
import type { ProgramReplies } from './transcode.ts'

/** How often a program may switch slots. A script that builds its first key from the time could pick a new slot on every run. */
const SLOT_CHANGES_MAX = 3
/** The errors with which a single command can make a program of several commands fail. */
const COMMAND_REFUSALS = new Set(['NOT_ALLOWED', 'DISK_FULL', 'ARGUMENT_INVALID', 'VALUE_TOO_LARGE'])

export type PortProgramOutcome =
  /** All commands of a transaction have run, and otherwise at least the first. The caller must publish the messages. */
  | ProgramReplies
  | { readonly type: 'watchFailed' }
  /** Nothing has run. Any one of the commands may be the cause. */
  | { readonly type: 'refused'; readonly error: CommandError | QuorateError }

/** Runs one valid command as a program of its own. */
export async function runAsProgram(request: PortRequest, context: Context): Promise<CommandReply> {
  const command = prepareCommand(request, context.client.database)
  if (command instanceof ErrorReply) return command
  if (!isPinnedDatabase(command.database)) checkSlots(command.keys)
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
  await Promise.allSettled(messages.map(async ({ message }) => subscriber.client.publishCommitted(message)))
}

/** `sent` is the reply of the leader, if the caller has already sent the program. Rejects if the call has failed for all commands. */
export async function runProgram(
  context: Context,
  given: PortProgram,
  sent: Promise<PortProgramReply> | null = null,
): Promise<PortProgramOutcome> {
  let program = given
  for (let changes = 0; ;) {
    let reply: PortProgramReply
    try {
      reply = await followRoutes(context, program, program === given ? sent : null)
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

/** Tries one route after the other, until one does not refuse the program. */
async function followRoutes(
  context: Context,
  program: PortProgram,
  sent: Promise<PortProgramReply> | null,
): Promise<PortProgramReply> {
  const refusals: RefusedRoute[] = []
  let shown: TooLargeReply | null = null
  for (let route: Route | null = routeOf(program); route !== null; route = routeOf(program, refusals)) {
    const reply = await (sent !== null && refusals.length === 0
      ? sent
      : senders[route.place](context, program, route))
    if (reply !== null && reply.type !== 'tooLarge') return reply
    refusals.push({ ...route, limit: reply?.limit ?? null })
    // The worker has the highest limits, so its refusal tells the user what to change.
    if (shown === null || route.place === 'worker') shown = reply
  }
  return shown ?? assert.fail('no route has answered')
}

const senders = { port: readAtPort, probe, leader: runAtLeader, worker: runInWorker, fallback: runAtLeader }

const firstOnly = (program: PortProgram): PortProgram =>
  isDivisible(program) ? { ...program, commands: program.commands.slice(0, 1) } : program

const mayConcernOneCommand = (error: unknown): error is CommandError | QuorateError =>
  error instanceof CommandError ||
  (error instanceof QuorateError && error.outcome === 'not-done' && COMMAND_REFUSALS.has(error.code))
