// Finds a command by its name and carries it out. Errors are told in Redis's words where it has some.
import { QuorateError } from '@quorate/client'
import { limits, slotOf } from '@quorate/protocol'
import type { Carrier, Command, Commands, Context } from './context.ts'
import { bitCountCommands } from './commands/bit-counts.ts'
import { bitFieldCommands } from './commands/bit-fields.ts'
import { bitCommands } from './commands/bits.ts'
import { clusterCommands } from './commands/cluster.ts'
import { configCommands } from './commands/config.ts'
import { connectionCommands } from './commands/connection.ts'
import { counterCommands } from './commands/counters.ts'
import { describing } from './commands/describe.ts'
import { inspectingCommands } from './commands/inspect.ts'
import { keyCommands } from './commands/keys.ts'
import { pubsubCommands } from './commands/pubsub.ts'
import { Refused } from './commands/read-argument.ts'
import { scanCommands } from './commands/scans.ts'
import { scriptCommands } from './commands/scripts.ts'
import { sentinelCommands } from './commands/sentinel.ts'
import { severalKeysCommands } from './commands/several.ts'
import { textCommands } from './commands/texts.ts'
import { transactionCommands } from './commands/transactions.ts'
import { PendingTransaction } from './pending-transaction.ts'
import { failureOf } from './failure-of.ts'
import { COMMAND_BYTES_MAX } from './protocol/command-reader.ts'
import { Confirmations, Failure, Missing, NO_REPLY, type Reply, Status } from './protocol/reply.ts'
import { TEXT_BYTES_MAX } from './values.ts'

const carrier: Carrier = {
  run: async (command, context) => {
    await context.client.slice.yieldIfOver()
    return runCommand(command, context)
  },
  keysOf: (command) => keysOf(command),
  definitionOf: ([name]) => commandOf(nameOf(name)),
}

/** Every command that the port serves, except QUIT. `npm run fix` lists them in docs/guide/from-redis.md. */
export const commands: Commands = {
  ...connectionCommands,
  ...configCommands,
  ...pubsubCommands,
  ...describing(() => commands),
  ...sentinelCommands,
  ...severalKeysCommands,
  ...transactionCommands(carrier),
  ...textCommands,
  ...bitCommands,
  ...bitCountCommands,
  ...bitFieldCommands,
  ...clusterCommands,
  ...counterCommands,
  ...keyCommands,
  ...inspectingCommands,
  ...scanCommands,
  ...scriptCommands(carrier),
}
/** The kind of data that a family of missing commands needs, so that an error in the log of a library explains itself. */
const families = new Map(
  Object.entries({
    hashes: 'hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hscan hset hsetnx hvals',
    sets: 'sadd scard sdiff sinter sismember smismember smembers smove spop srandmember srem sscan sunion',
    'sorted sets': 'zadd zcard zcount zincrby zrange zrangebyscore zrank zrem zremrangebyscore zscore',
    lists: 'lpush rpush lpop rpop blpop brpop llen lrange lrem ltrim lindex lmove blmove rpoplpush',
    streams: 'xadd xread xreadgroup xgroup xack xlen xrange xtrim xinfo',
  }).flatMap(([family, names]) => names.split(' ').map((name) => [name, family] as const)),
)

/** Bytes that are shown of an unknown command, and of its arguments. */
const SHOWN_BYTES = 128

const nameOf = (name: Buffer | undefined): string => (name ?? '').toString('latin1').toLowerCase()

const commandOf = (name: string): Command | undefined =>
  Object.hasOwn(commands, name) ? commands[name] : undefined

/** Returns the key that a command is about; null if it is about several, or about none. */
export function onlyKeyOf(command: readonly Buffer[]): string | null {
  const keys = keysOf(command)
  return keys.length === 1 ? (keys[0]?.toString('latin1') ?? null) : null
}

/** Compares lengths first, because every command with one key passes here. */
export const isScript = ([name]: readonly Buffer[]): boolean =>
  (name?.length === 4 || name?.length === 7) && commandOf(nameOf(name))?.keys === 'counted'

export const pubsubPartOf = ([name]: readonly Buffer[]): Command['pubsub'] => commandOf(nameOf(name))?.pubsub

const changesSubscriptions = (command: readonly Buffer[]): boolean =>
  pubsubPartOf(command)?.endsWith('subscribe') === true

/** Returns the names of the keys that a command is about; none for a command about all keys. */
const keysOf = ([name, ...given]: readonly Buffer[]): readonly Buffer[] =>
  keysIn(commandOf(nameOf(name)), given)

function keysIn({ keyAt, keys }: Partial<Command> = {}, given: readonly Buffer[]): readonly Buffer[] {
  if (keys === 'all') return given
  if (keys === 'all but the first') return given.slice(1)
  if (keys === 'first two') return given.slice(0, 2)
  if (keys === 'counted') return given.slice(2, 2 + Math.max(0, Number(given[1]) || 0))
  if (keys === 'every second') return given.filter((_, at) => at % 2 === 0)
  return keyAt === undefined ? [] : given.slice(keyAt, keyAt + 1)
}

/** Bytes of all commands between MULTI and EXEC. */
const QUEUED_BYTES_MAX = 16 * COMMAND_BYTES_MAX
/** Bytes that an argument takes in memory besides its text. */
const ARGUMENT_BYTES = 100
const tooLarge = new Failure(`ERR a value has at most ${TEXT_BYTES_MAX} bytes`)
const wrongKey = new Failure(`ERR a key has 1 to ${limits.keyBytes} bytes`)
const tooLong = new Failure(`ERR a transaction has at most ${QUEUED_BYTES_MAX} bytes`)

const notInTransaction = new Failure('ERR Command not allowed inside a transaction')

/** Besides the commands that change subscriptions, a subscriber of RESP2 may send these. */
const whileListening = new Set(['ping', 'reset'])

/** These commands are carried out at once also between MULTI and EXEC. */
const unqueued = new Set(['multi', 'exec', 'discard', 'watch', 'reset'])

/** Answers a command, unless its client wants no answer. */
export async function carryOut(given: readonly Buffer[], context: Context): Promise<Reply> {
  const { client } = context
  const isSkipped = client.replies === 'skip'
  if (isSkipped) client.replies = 'on'
  const moved = context.clusterClient === undefined || isSkipped ? null : redirection(given, context)
  const reply = moved ?? (await carryOutOrKeep(given, context))
  if (reply instanceof Confirmations) return reply
  return isSkipped || client.replies !== 'on' ? NO_REPLY : reply
}

/** Returns MOVED for a client with outdated slots. The client must see the reply, and must be free to repeat the command at another node. */
function redirection(
  given: readonly Buffer[],
  { client, clusterClient, layout, now }: Context,
): Failure | null {
  const [key] = keysOf(given)
  if (key === undefined || client.replies !== 'on' || client.queue !== null || client.watched.size > 0)
    return null
  return clusterClient?.redirect(slotOf(key), layout(), now()) ?? null
}

/** Carries a command out, or keeps it for the transaction that its client has begun. */
async function carryOutOrKeep(given: readonly Buffer[], context: Context): Promise<Reply> {
  const { queue } = context.client
  if (context.subscriber.onlyListens && !changesSubscriptions(given) && !whileListening.has(nameOf(given[0])))
    return (
      faultOf(given) ??
      new Failure(
        `ERR Can't execute '${nameOf(given[0])}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      )
    )
  if (queue === null || unqueued.has(nameOf(given[0]))) return runCommand(given, context)
  queue.bytes += given.reduce((sum, { length }) => sum + length, given.length * ARGUMENT_BYTES)
  const fault =
    queue.bytes > QUEUED_BYTES_MAX
      ? tooLong
      : (faultOf(given) ?? (changesSubscriptions(given) ? notInTransaction : null))
  if (fault !== null) {
    queue.isSpoiled = true
    return fault
  }
  queue.commands.push(given)
  return new Status('QUEUED')
}

function faultOf([name = Buffer.alloc(0), ...given]: readonly Buffer[]): Failure | null {
  const known = nameOf(name)
  const command = commandOf(known)
  if (command === undefined) return new Missing(unknown(name, given))
  const [min, max] = command.arguments
  if (given.length < min || given.length > max)
    return new Failure(`ERR wrong number of arguments for '${known}' command`)
  // The node checks the size of a message, which may be larger than a value.
  if (command.pubsub !== 'publish' && given.some(({ length }) => length > TEXT_BYTES_MAX)) return tooLarge
  const areKeysRight = keysIn(command, given).every(({ length }) => length > 0 && length <= limits.keyBytes)
  return areKeysRight ? null : wrongKey
}

async function runCommand(command: readonly Buffer[], context: Context): Promise<Reply> {
  const fault = faultOf(command)
  if (fault !== null) return fault
  const [name, ...given] = command
  try {
    return (await commandOf(nameOf(name))?.run(given, context)) ?? null
  } catch (error) {
    if (error instanceof Refused) return error.failure
    // A failed read ends the whole transaction.
    if (!(error instanceof QuorateError) || context.cache instanceof PendingTransaction) throw error
    return failureOf(error)
  }
}

function unknown(name: Buffer, given: readonly Buffer[]): string {
  let shown = ''
  for (const one of given) {
    if (shown.length >= SHOWN_BYTES) break
    shown += `'${one.toString('latin1', 0, SHOWN_BYTES - shown.length)}' `
  }
  const begin = `ERR unknown command '${name.toString('latin1', 0, SHOWN_BYTES)}', with args beginning with: ${shown}`
  const family = families.get(nameOf(name))
  return family === undefined ? begin : `${begin.trimEnd()}; this server has no ${family}`
}
