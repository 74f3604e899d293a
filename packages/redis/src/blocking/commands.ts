// BLPOP, XREAD BLOCK and their relatives. Inside a program they try once; these handlers add the waiting.
import {
  CommandError,
  EMPTY_BUFFER,
  keywordOf,
  parseGroupRead,
  parseStreamRead,
  parseTimeout,
  storedKey,
} from '@quorate/redis-commands'
import { ErrorReply, offHeap } from '@quorate/protocol'
import { checkSlots } from '../cluster/slots.ts'
import type { PortCommand, CommandHandler, Context } from '../context.ts'
import { errorReplyOf } from '../protocol/failure-of.ts'
import { probe } from '../programs/leader.ts'
import { type PreparedCommand, programOf } from '../programs/prepare.ts'
import { runAsProgram, runOne } from '../programs/run-program.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { BlockedClient, isNothing } from './blocked-client.ts'
import { isTransient, longPoll } from './long-poll.ts'
import { joinQueue } from './wait-queues.ts'
import { unpooledBuffer, unpooledWords } from '../protocol/unpooled.ts'

/** The maximum number of keys in a blocking pop. It is limited because each key is polled separately. */
const KEYS_MAX = 1_000

/** A blocked client keeps its commands for any time, so none of their bytes may lie in Node's pool. */
function word(text: string): Buffer {
  const bytes = offHeap(Buffer.allocUnsafeSlow(text.length))
  bytes.write(text, 'latin1')
  return bytes
}

const NEW_ENTRIES = word('>')

/** Where the arguments of a pop are: `key... timeout`, `timeout numkeys key... options`, or `source destination... timeout`. */
type Layout = 'keys' | 'counted' | 'move'

function commandOf(
  { client: { database } }: Context,
  argv: readonly Buffer[],
  names: readonly Buffer[],
  isReadOnly: boolean,
): PreparedCommand {
  const keys = database === 0 ? names : unpooledWords(names.map((name) => storedKey(database, name)))
  checkSlots(keys)
  return { database, argv, keys, script: null, isReadOnly, isPop: !isReadOnly }
}

function runCommand(context: Context, command: PreparedCommand): Promise<CommandReply> {
  const isAborted = command.isPop === true ? context.hasLeft : undefined
  return runOne(context, { ...programOf([command], context), isAborted })
}

/** Tries the pop once. */
async function popFirst(context: Context, pop: PreparedCommand): Promise<CommandReply> {
  // Probe with a read-only program first, so that an empty pop needs no log entry. A busy worker skips this extra round trip.
  if (!context.client.hasJustPopped && !(await mayFind(context, pop))) return null
  // The probe can last as long as an election. If the worker has died meanwhile, its element would be lost.
  return context.isEnding() ? null : runCommand(context, pop)
}

/** Probes for an element by running the pop as a read-only program. If there is one, the pop tries to write and fails. */
async function mayFind(context: Context, pop: PreparedCommand): Promise<boolean> {
  const reply = await probe(context, programOf([pop], context))
  return reply === null || !reply.replies.every(isNothing)
}

export const blockingPop = (length: 'llen' | 'zcard', layout: Layout): BlockingPath => ({
  mayBlock: () => true,
  run: async (args, context, request) => {
    if (request.keys.length > KEYS_MAX)
      throw new CommandError(`ERR a blocking command takes at most ${KEYS_MAX} keys`)
    const command = commandOf(context, request.argv, request.keys, false)
    const first = await popFirst(context, command)
    context.client.hasJustPopped = !isNothing(first)
    if (!isNothing(first)) return first
    const blocked = new BlockedClient(context, parseTimeout(args.at(layout === 'counted' ? 0 : -1)))
    const pop = (): Promise<CommandReply> =>
      runCommand(context, command).catch((error: unknown) =>
        isTransient(error) ? null : errorReplyOf(error),
      )
    const leaves = request.keys
      .slice(0, layout === 'move' ? 1 : KEYS_MAX)
      .map((key) =>
        joinQueue(context, commandOf(context, [word(length), key], [key], true), { blocked, pop }),
      )
    return blocked.reply.finally(() => {
      for (const leave of leaves) leave()
    })
  },
})

/** Replaces `$` by the id of the stream's last entry. Otherwise each poll would skip the entries that were added before it. */
async function resolveId(context: Context, key: Buffer, id: Buffer): Promise<Buffer> {
  if (id.toString('latin1') !== '$') return id
  const argv = [word('xrevrange'), key, ...['+', '-', 'COUNT', '1'].map(word)]
  const entries = await runCommand(context, { ...commandOf(context, argv, [key], true), needsDecoding: true })
  if (entries instanceof ErrorReply) throw new CommandError(entries)
  return unpooledBuffer((entries as [id: Buffer][])[0]?.[0] ?? word('0'))
}

export const xread: CommandHandler = async (args, context, request) => {
  const { keys, ids, timeoutMs } = parseStreamRead(args)
  if (timeoutMs === null) return runAsProgram(request, context)
  if (keys.length > KEYS_MAX) throw new CommandError(`ERR a blocking command takes at most ${KEYS_MAX} keys`)
  const resolved = await Promise.all(keys.map((key, at) => resolveId(context, key, ids[at] ?? EMPTY_BUFFER)))
  const readFrom = (positions: readonly Buffer[]): PreparedCommand =>
    commandOf(context, [...request.argv.slice(0, -ids.length), ...positions], keys, true)
  const first = await runCommand(context, readFrom(resolved))
  if (!isNothing(first)) return first
  // A stream that was read with `+` is empty. A poll with `+` would skip all but the last of the entries that arrive before it.
  const read = readFrom(resolved.map((id) => (id.toString('latin1') === '+' ? word('0') : id)))
  const blocked = new BlockedClient(context, timeoutMs)
  // XREAD consumes no entries, so each client polls independently and can safely abandon its poll.
  longPoll(context, read, () => !blocked.isOver).then(
    (reply) => blocked.end(reply),
    (error: unknown) => blocked.fail(error),
  )
  return blocked.reply
}

/** A consumer that has waited gets at most this many entries unless it gives a COUNT. */
const WOKEN_COUNT_DEFAULT = 1_000

/** Runs XREADGROUP once. A busy consumer skips the read-only attempt. */
async function readFirst(context: Context, read: PreparedCommand): Promise<CommandReply> {
  const probed = context.client.hasJustPopped ? null : await probe(context, programOf([read], context))
  if (probed !== null) return probed.replies[0] ?? null
  // The attempt can last as long as an outage. If the consumer has died meanwhile, entries that it reads with NOACK would be lost.
  return context.isEnding() ? null : runCommand(context, read)
}

export const xreadgroup: CommandHandler = async (args, context, request) => {
  const { keys, ids, count, timeoutMs, group, consumer, needsAck } = parseGroupRead(args)
  if (timeoutMs === null) return runAsProgram(request, context)
  if (keys.length > KEYS_MAX) throw new CommandError(`ERR a blocking command takes at most ${KEYS_MAX} keys`)
  const { client } = context
  const first = await readFirst(context, commandOf(context, request.argv, keys, false))
  // A read of the history always has a reply, which says nothing about the next read.
  const hasEntries = !isNothing(first) && !(first instanceof ErrorReply)
  client.hasJustPopped = hasEntries && ids.every((id) => id.equals(NEW_ENTRIES))
  if (!isNothing(first)) return first
  const blocked = new BlockedClient(context, timeoutMs)
  const takes = count === Infinity ? WOKEN_COUNT_DEFAULT : Math.min(count, Number.MAX_SAFE_INTEGER)
  const options = ['COUNT', String(takes), ...(needsAck ? [] : ['NOACK']), 'STREAMS'].map(word)
  const leaves = keys.map((key) => {
    const argv = [word('xreadgroup'), word('GROUP'), group, consumer, ...options, key, NEW_ENTRIES]
    const pop = (): Promise<CommandReply> =>
      runCommand(context, commandOf(context, argv, [key], false)).catch((error: unknown) =>
        isTransient(error) ? null : errorReplyOf(error),
      )
    return joinQueue(context, commandOf(context, [word('xundelivered'), key, group], [key], true), {
      blocked,
      pop,
      takes,
    })
  })
  return blocked.reply.finally(() => {
    for (const leave of leaves) leave()
  })
}

const hasBlockOption = (args: readonly Buffer[]): boolean =>
  args.some((argument) => keywordOf(argument) === 'BLOCK')

type BlockingPath = Required<Pick<PortCommand, 'mayBlock' | 'run'>>

export const blockingStreamRead = (run: CommandHandler): BlockingPath => ({ mayBlock: hasBlockOption, run })
