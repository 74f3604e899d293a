// Sends programs to their slot's leader, in a batch or as a large one (docs/internals/redis-port.md, "Routes").
import assert from 'node:assert/strict'
import { isPinnedDatabase, limitOf, programLimitError } from '@quorate/redis-commands'
import {
  encodeProgram,
  type ErrorReply,
  largeProgramLimits,
  type Program,
  type ProgramBody,
  programBytes,
  programLimits,
} from '@quorate/protocol'
import type { ProgramEnd } from '@quorate/client/bundles'
import type { Context } from '../context.ts'
import { causeOf } from '../protocol/error-causes.ts'
import { decodeResult, type PortProgramReply, type TooLargeReply } from './decode-reply.ts'
import { onlyReads, type PortProgram, type PreparedCommand, withScripts } from './prepare.ts'
import { probeOf, type Route } from './route.ts'
import type { ProgramReplies } from './transcode.ts'

type SendOptions = Pick<Route, 'place' | 'isReadOnly' | 'shares'> & Pick<Program, 'onOutage'>

const tooLarge = (error: ErrorReply): TooLargeReply => ({ type: 'tooLarge', limit: limitOf(error), error })

/** The program must have a slot. */
export async function runAtLeader(
  context: Context,
  program: PortProgram,
  options: SendOptions,
  body: ProgramBody = program,
): Promise<PortProgramReply> {
  const bytes = options.place === 'worker' ? 0 : programBytes(body)
  if (bytes > programLimits.bodyBytes) return tooLarge(programLimitError('argument_bytes', bytes))
  const request = requestOf(context, program, options, body)
  const end =
    options.shares === 'nothing'
      ? await context.cache.runProgram(request)
      : (await context.batcher.run([request]))[0]
  return replyOf(context, program, options, end ?? assert.fail('a call has no end'), body)
}

/** Sends small programs of one slot, which run in their order. Resolves with the replies of the first ones. The others have had no effect. */
export async function runAllAtLeader(
  context: Context,
  programs: readonly [PortProgram, ...PortProgram[]],
): Promise<Promise<PortProgramReply>[]> {
  const options = { place: 'leader', isReadOnly: programs.every(onlyReads), shares: 'bundle' } as const
  const requests = programs.map((one) => requestOf(context, one, options, one)) as [Program, ...Program[]]
  const ends = await context.batcher.run(requests)
  return ends.map(async (end, at) => {
    const program = programs[at] ?? assert.fail('a reply has no program')
    return replyOf(context, program, options, end, program)
  })
}

function requestOf(
  context: Context,
  { key, commands, isAborted, reportsVersions }: PortProgram,
  { place, isReadOnly, onOutage }: SendOptions,
  body: ProgramBody,
): Program {
  return {
    key: key ?? assert.fail('a program has no slot'),
    body: encodeProgram(body, place !== 'fallback'),
    isReadOnly,
    isLarge: place === 'worker',
    // An error in place of a pop's reply would lose the element, so the client outlasts an outage for as long as the connection lives.
    awaitsReply: commands.some(mayPop) ? (): boolean => !context.isEnding() : undefined,
    isAborted: isAborted ?? (isReadOnly ? context.isUnwanted : context.isAbandoned),
    onOutage,
    reportsVersions,
    mayBlock: body.blocksIfEmpty,
  }
}

function replyOf(
  context: Context,
  program: PortProgram,
  options: SendOptions,
  end: ProgramEnd,
  body: ProgramBody,
): PortProgramReply | Promise<PortProgramReply> {
  if (end instanceof Error) throw end
  const reply = decodeResult(end, program.commands, context.client)
  if (reply instanceof Promise || reply.type !== 'scriptMissing') return reply
  assert(body.scripts === undefined, 'the leader lacks a script that the program carries')
  return runAtLeader(context, program, options, withScripts(program))
}

/** Resolves with null if the program has tried to write. Whatever else has stopped it, the writing program gets the final answer too. */
export async function probe(context: Context, program: PortProgram): Promise<ProgramReplies | null> {
  const reply = await runAtLeader(context, program, probeOf(program))
  return reply.type === 'ran' && reply.replies.every((one) => causeOf(one) !== 'notAllowed') ? reply : null
}

export async function runInWorker(
  context: Context,
  program: PortProgram,
  route: Route,
): Promise<PortProgramReply> {
  // The texts go along at once, because the worker thread has a script cache of its own, and a second request would be large too.
  const body = { ...withScripts(program), blocksIfEmpty: false }
  const bytes = programBytes(body)
  const { largeMemory } = context
  if (bytes > largeMemory.commandBytesMax)
    return tooLarge(tooManyArgumentBytes(bytes, largeMemory.commandBytesMax))
  // A reply that waited for earlier ones would stay in memory uncounted, and a pipeline has up to 256 commands in flight.
  await program.earlierAnswered?.()
  const reply = await largeMemory.withRoomForReply((onOutage) =>
    runAtLeader(context, program, { ...route, onOutage }, body),
  )
  // Other failures are final. In particular, the reply of a program that has committed may be unreadable.
  return reply.type === 'failed' && limitOf(reply.error) === 'collection_bytes'
    ? tooLarge(reply.error)
    : reply
}

export const tooManyArgumentBytes = (bytes: number, bodyBytes: number): ErrorReply =>
  programLimitError('argument_bytes', bytes, { ...largeProgramLimits, bodyBytes })

/** Queues take jobs with scripts too, as Sidekiq takes its scheduled ones. They live in pinned databases, where other scripts are rare. */
const mayPop = ({ isPop, script, isReadOnly, database }: PreparedCommand): boolean =>
  isPop === true || (script !== null && !isReadOnly && isPinnedDatabase(database))
