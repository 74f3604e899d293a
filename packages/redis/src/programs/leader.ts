// Sends programs to their slot's leader, in a batch or as a large one (docs/internals/redis-port.md, "Programs").
import assert from 'node:assert/strict'
import {
  encodeProgram,
  type ErrorReply,
  isLiftedWhenLarge,
  isPinnedDatabase,
  type ProgramBody,
  programBytes,
  type ProgramLimit,
  programLimitError,
} from '@quorate/commands'
import { KeySet, largeProgramLimits, limits, type Program, programLimits } from '@quorate/protocol'
import type { ProgramEnd } from '../batch/bundles.ts'
import type { Context } from '../context.ts'
import { decodeResult, type PortProgramReply, type TooLarge } from './decode-reply.ts'
import { onlyReads, type PortProgram, type PreparedCommand, withScripts } from './prepare.ts'

type SendOptions = Pick<Program, 'isReadOnly' | 'isLarge' | 'onOutage'>

const tooLarge = (limit: ProgramLimit, error: ErrorReply): TooLarge => ({ type: 'tooLarge', limit, error })

/** The program must have a slot. */
export async function runAtLeader(
  context: Context,
  program: PortProgram,
  options: SendOptions,
  body: ProgramBody = program,
): Promise<PortProgramReply> {
  const { isLarge = false } = options
  const bytes = programBytes(body)
  if (!isLarge && bytes > programLimits.bodyBytes)
    return tooLarge('argument_bytes', programLimitError('argument_bytes', bytes))
  if (!isLarge && program.commands.some(setsTooManyKeys)) return tooLarge('keys', programLimitError('keys'))
  const request = requestOf(context, program, options, body)
  // A bundle can neither wait at the leader nor end for only one of its programs, and an older node's refusal of a long key would fail all of them.
  // Nor does its answer say which versions belong to which program.
  const travelsAlone =
    isLarge ||
    body.blocksIfEmpty === true ||
    program.isAborted !== undefined ||
    (program.reportsVersions === true && !options.isReadOnly) ||
    request.key.length > limits.shortKeyBytes
  const end = travelsAlone
    ? await context.cache.runProgram(request)
    : (await context.batcher.run([request]))[0]
  return replyOf(context, program, options, end ?? assert.fail('a call has no end'), body)
}

/** Sends small programs of one slot, which run in their order. Resolves with the replies of the first ones. The others have had no effect. */
export async function runAllAtLeader(
  context: Context,
  programs: readonly [PortProgram, ...PortProgram[]],
): Promise<Promise<PortProgramReply>[]> {
  const options = { isReadOnly: programs.every(onlyReads) }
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
  { isReadOnly, isLarge = false, onOutage }: SendOptions,
  body: ProgramBody,
): Program {
  return {
    key: key ?? assert.fail('a program has no slot'),
    body: encodeProgram(body),
    isReadOnly,
    isLarge,
    // An error in place of a pop's reply would lose the element, so the client outlasts an outage for as long as the connection lives.
    awaitsReply: commands.some(mayPop) ? (): boolean => !context.isEnding() : undefined,
    isAborted: isAborted ?? (isReadOnly ? undefined : context.isAbandoned),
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

/** Sends a program again as a large one, unless that cannot lift the limit of `refusal`. */
export async function runAsLarge(
  context: Context,
  program: PortProgram,
  refusal: TooLarge,
): Promise<PortProgramReply> {
  if (!isLiftedWhenLarge(refusal.limit)) return refusal
  // The texts go along at once, because the worker thread has a script cache of its own, and a second request would be large too.
  const body = { ...withScripts(program), blocksIfEmpty: false }
  const bytes = programBytes(body)
  const { largeMemory } = context
  if (bytes > largeMemory.commandBytesMax)
    return tooLarge('argument_bytes', tooManyArgumentBytes(bytes, largeMemory.commandBytesMax))
  // A reply that waited for earlier ones would stay in memory uncounted, and a pipeline has up to 256 commands in flight.
  await program.earlierAnswered?.()
  const isReadOnly = onlyReads(program)
  return largeMemory.withRoomForReply((onOutage) =>
    runAtLeader(context, program, { isReadOnly, isLarge: true, onOutage }, body),
  )
}

export const tooManyArgumentBytes = (bytes: number, bodyBytes: number): ErrorReply =>
  programLimitError('argument_bytes', bytes, { ...largeProgramLimits, bodyBytes })

/** The leader would find this out only after the whole command, which cannot yield and may take longer than the election timeout. */
function setsTooManyKeys({ argv, keys }: PreparedCommand): boolean {
  if (keys.length <= programLimits.keys || argv[0]?.toString('latin1').toLowerCase() !== 'mset') return false
  const distinct = new KeySet<string>()
  return keys.some((key) => distinct.add(key.toString('latin1')).size > programLimits.keys)
}

/** Queues take jobs with scripts too, as Sidekiq takes its scheduled ones. They live in pinned databases, where other scripts are rare. */
const mayPop = ({ isPop, script, isReadOnly, database }: PreparedCommand): boolean =>
  isPop === true || (script !== null && !isReadOnly && isPinnedDatabase(database))
