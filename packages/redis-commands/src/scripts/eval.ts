// EVAL and its relatives: runs a script, and the commands that it calls.
import { type LuaEngine, type LuaReply, scriptFlags, scriptLimits, WAITS } from '@quorate/lua'
import { ErrorReply, REDIS_7_4_LEVEL, type Reply } from '@quorate/protocol'
import { integerOf } from '../arguments.ts'
import {
  acceptsCount,
  type CommandContext,
  type CommandSpec,
  countedKeys,
  keyOf,
  keysIn,
} from '../command.ts'
import { StoredNumberError } from '../databases.ts'
import { CommandError, CrossSlotError, TooLarge, TransactionAbort } from '../errors.ts'
import { hasLevel, type ProgramHost, type RowWaits } from '../host.ts'
import { leftOutMessageOf } from '../left-out.ts'
import { limitError, memoryAdvice } from '../limit-errors.ts'
import { callOrWait } from './row-waits.ts'
import { largeValuesMax } from '../reply-size.ts'
import { callCommand, commandNameOf, commandsInScripts, FAILURE_WORK } from '../table.ts'
import { redisVersionOf } from '../version.ts'
import { fromLua, toLua } from './lua-replies.ts'

export interface EvalSpec extends CommandSpec {
  /** Whether the first argument is the script's source or its SHA-1. */
  readonly script: 'source' | 'sha'
}

const shared = { arguments: [2, Infinity], keys: countedKeys(1) } as const

export const evalCommands: ReadonlyMap<string, EvalSpec> = new Map<string, EvalSpec>([
  ['eval', { ...shared, script: 'source' }],
  ['evalsha', { ...shared, script: 'sha' }],
  ['eval_ro', { ...shared, script: 'source', isReadOnly: true }],
  ['evalsha_ro', { ...shared, script: 'sha', isReadOnly: true }],
])

/** Commands that the port serves but scripts may not call, because they concern a connection, the server or all slots. */
const notInScripts = new Set([
  ...evalCommands.keys(),
  ...'auth client cluster command config dbsize discard exec flushall flushdb function hello info multi psubscribe'.split(
    ' ',
  ),
  ...'pubsub punsubscribe quit randomkey readonly readwrite reset role script sentinel ssubscribe subscribe'.split(
    ' ',
  ),
  ...'sunsubscribe unsubscribe unwatch watch'.split(' '),
])

export interface Script {
  readonly sha: string
  readonly source: Buffer
}

export interface ScriptRun {
  readonly script: Script
  readonly spec: EvalSpec
  /** The arguments of the EVAL. */
  readonly args: readonly Buffer[]
  readonly seed: number
  /** Returns the work that the script could do so far in a large program. Null if it already runs in one, or cannot. */
  readonly largeWorkLimit: (() => number) | null
}

/** Returns the number of keys among the arguments of an EVAL. */
export function parseKeyCount(args: readonly Buffer[]): number {
  const count = integerOf(args[1])
  if (count < 0) throw new CommandError("ERR Number of keys can't be negative")
  if (count > args.length - 2)
    throw new CommandError("ERR Number of keys can't be greater than number of args")
  return count
}

export const declaresNoWrites = (source: Buffer): boolean => scriptFlags(source)?.has('no-writes') === true

/**
 * @throws CommandError if the script's writes must be undone. An error that the script returns is an ordinary reply.
 * @throws TooLarge
 */
export function* runScript(
  engine: LuaEngine,
  { script: { sha, source }, spec, args, seed, largeWorkLimit }: ScriptRun,
  { draft, budget, database, settings }: CommandContext,
  host: ProgramHost,
): Generator<void, Reply> {
  const keysEnd = 2 + parseKeyCount(args)
  if (spec.isReadOnly && scriptFlags(source)?.has('no-writes') === false)
    throw new CommandError('ERR Can not execute a script with write flag using *_ro command.')
  const isReadOnly = spec.isReadOnly ?? declaresNoWrites(source)
  draft.hasRunScript = true
  const context = { draft, host, budget, database, settings, scriptArgs: args.slice(keysEnd) }
  const { large = null } = host
  const result = yield* engine.run({
    sha,
    source,
    keys: args.slice(2, keysEnd),
    args: context.scriptArgs,
    budget,
    seed,
    redisVersion: redisVersionOf(hasLevel(host, REDIS_7_4_LEVEL)),
    blockingLimits:
      large === null
        ? scriptLimits
        : { workWithoutYield: Infinity, replyValues: largeValuesMax(large.limits) },
    call: (argv, resp, mayWait) =>
      call(argv, context, isReadOnly, resp, mayWait ? (host.waits ?? null) : null),
    mayCall: (argv) => mayCall(argv, context, host),
  })
  const reply = fromLua(result.reply)
  if (!result.failed) return reply
  const text = reply instanceof ErrorReply ? reply.text : 'ERR the script failed'
  if (result.limit === undefined) throw new CommandError(text)
  // In a large program, the only blocking limit is the number of values in the reply.
  const advice =
    large !== null && result.isBlockingLimit === true
      ? `; return fewer${memoryAdvice('reply_bytes', large.limits)}`
      : ''
  const error = limitError(result.limit, text + advice)
  const isLifted =
    largeWorkLimit !== null &&
    (result.limit === 'script_work' ? largeWorkLimit() > budget.limit : result.isBlockingLimit === true)
  throw isLifted ? new TooLarge(error) : new CommandError(error)
}

function call(
  argv: readonly Buffer[],
  context: CommandContext,
  isReadOnly: boolean,
  resp: 2 | 3,
  waits: RowWaits | null,
): LuaReply | typeof WAITS {
  const name = commandNameOf(argv)
  const command = commandsInScripts.get(name)
  if (command === undefined)
    return {
      error: notInScripts.has(name)
        ? 'ERR This Redis command is not allowed from script'
        : (leftOutMessageOf(name, argv[0]) ?? 'ERR Unknown Redis command called from script'),
    }
  const args = argv.slice(1)
  if (!acceptsCount(command, args))
    return { error: 'ERR Wrong number of args calling Redis command from script' }
  if (isReadOnly && !command.isReadOnly)
    return { error: 'ERR Write commands are not allowed from read-only scripts.' }
  const { draft, budget } = context
  draft.save()
  try {
    const reply =
      waits === null ? callCommand(command, args, context) : callOrWait(command, args, context, waits)
    const converted = reply === WAITS ? reply : toLua(reply, resp)
    draft.release()
    return converted
  } catch (error) {
    draft.rollBack()
    budget.charge(FAILURE_WORK)
    if (
      !(error instanceof CommandError) ||
      error instanceof CrossSlotError ||
      error instanceof TransactionAbort ||
      // A script of 0.12.0 that caught this error would go on in its former database, and write the wrong keys.
      (error instanceof StoredNumberError && name === 'select')
    )
      throw error
    return { error: error.failure.text }
  }
}

function mayCall(
  argv: readonly Buffer[],
  context: CommandContext,
  host: ProgramHost,
): boolean | { error: string } {
  const name = commandNameOf(argv)
  const command = commandsInScripts.get(name)
  if (command === undefined)
    return notInScripts.has(name) ? false : { error: 'ERR Invalid command passed to redis.acl_check_cmd()' }
  if (!acceptsCount(command, argv.slice(1)))
    return { error: 'ERR Wrong number of args for redis.acl_check_cmd()' }
  return keysIn(command, argv.slice(1)).every((key) =>
    host.may(command.isReadOnly ? 'read' : 'write', keyOf(context, key)),
  )
}
