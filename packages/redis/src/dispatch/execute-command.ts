// Looks up a command by name and executes it. Errors use the same messages as Redis where possible.
import {
  acceptsCount,
  crossSlot,
  EMPTY_BUFFER,
  fullNameOf,
  isPinnedDatabase,
  keysIn,
  leftOutMessageOf,
  lowerCaseOf,
  STRING_BYTES_MAX,
  valueTooLarge,
  wrongArgumentCount,
  wrongKeyLength,
} from '@quorate/redis-commands'
import { ErrorReply, limits, StatusReply, UnsupportedReply } from '@quorate/protocol'
import { commonSlotOf, storedKeysOf } from '../cluster/slots.ts'
import { clusterCommands } from '../commands/cluster.ts'
import { configCommands } from '../commands/config.ts'
import { connectionCommands, refuseStoredNumber, storedNumberErrorOf } from '../commands/connection.ts'
import { programCommands } from '../commands/key-commands.ts'
import { latencyCommands } from '../commands/latency.ts'
import { pubsubCommands } from '../commands/pubsub.ts'
import { scanCommands } from '../commands/scans.ts'
import { scriptCommands } from '../commands/scripts.ts'
import { sentinelCommands } from '../commands/sentinel.ts'
import { slowlogCommands } from '../commands/slowlog.ts'
import { transactionCommands } from '../commands/transactions.ts'
import type { ClientState, PortCommand, CommandExecutor, Commands, Context, PortRequest } from '../context.ts'
import { introspectionCommands } from '../introspection/command.ts'
import { exceedsRow } from '../keyspace/values.ts'
import { tooManyArgumentBytes } from '../programs/leader.ts'
import { ARGUMENTS_MAX, type SkippedCommand } from '../protocol/command-reader.ts'
import type { PortReply } from '../protocol/reply.ts'
import { errorReplyOf, SHOWN_BYTES } from '../protocol/failure-of.ts'
import { unpooledWords } from '../protocol/unpooled.ts'
import { databaseAfter } from '../tracking/key-uses.ts'

const executor: CommandExecutor = async (request, context) => {
  await context.client.slice.yieldIfOver()
  return runCommand(request, context)
}

/** Every command that the port serves, except QUIT. `npm run fix` lists them in docs/guide/from-redis.md. */
export const commands: Commands = {
  ...connectionCommands,
  ...configCommands,
  ...pubsubCommands,
  ...introspectionCommands(() => commands),
  ...sentinelCommands,
  ...slowlogCommands,
  ...latencyCommands,
  ...transactionCommands(executor),
  ...clusterCommands,
  ...scanCommands,
  ...scriptCommands,
  ...programCommands,
}

const definitions = new Map(Object.entries(commands))

/** Returns an equal request that may wait for long. */
export const unpooledRequest = ({ argv }: PortRequest): PortRequest => requestOf(unpooledWords(argv))

export function requestOf(argv: readonly Buffer[]): PortRequest {
  const name = lowerCaseOf(argv[0] ?? EMPTY_BUFFER)
  const definition = definitions.get(name)
  const args = argv.slice(1)
  let bytes = 0
  for (const word of argv) bytes += word.length
  return {
    argv,
    name,
    definition,
    args,
    keys: definition === undefined ? [] : keysIn(definition, args),
    bytes,
  }
}

/** Returns a request that only fails. As any invalid command does, it also makes the EXEC of an open transaction abort. */
export function requestOfSkipped(skipped: SkippedCommand, commandBytesMax: number): PortRequest {
  const refusal =
    skipped.arguments > ARGUMENTS_MAX
      ? new ErrorReply(
          `ERR the command has ${skipped.arguments} arguments, and the limit is ${ARGUMENTS_MAX}; send smaller batches; nothing was done (limit: argument_bytes)`,
        )
      : tooManyArgumentBytes(skipped.bytes, commandBytesMax)
  const definition: PortCommand = { arguments: [0, 0], refusal, run: () => refusal }
  return { argv: [skipped.name], name: '', definition, args: [], keys: [], bytes: 0 }
}

const changesSubscriptions = ({ definition }: PortRequest): boolean =>
  definition?.pubsub?.endsWith('subscribe') === true

/** The maximum total size of the commands queued between MULTI and EXEC. */
export const QUEUED_BYTES_MAX = 67_108_864
/** The memory overhead of an argument, excluding its content. */
const ARGUMENT_BYTES = 100
const tooLong = new ErrorReply(`ERR a transaction must not exceed ${QUEUED_BYTES_MAX} bytes`)

const notInTransaction = new ErrorReply('ERR Command not allowed inside a transaction')

export const QUEUED: StatusReply = new StatusReply('QUEUED')

/** Executes a command, or queues it if the client is inside MULTI. */
export function executeCommand(request: PortRequest, context: Context): Promise<PortReply> | PortReply {
  const { queue } = context.client
  const { name, definition, argv, bytes } = request
  if (
    context.subscriber.isInSubscriberMode &&
    !changesSubscriptions(request) &&
    definition?.servesSubscribers !== true
  )
    return (
      validateRequest(request) ??
      new ErrorReply(
        `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`,
      )
    )
  if (queue === null || definition?.inMulti !== undefined) return runCommand(request, context)
  queue.bytes += bytes + argv.length * ARGUMENT_BYTES
  const fault =
    queue.bytes > QUEUED_BYTES_MAX
      ? tooLong
      : (validateRequest(request) ?? refusalInMulti(request, queue.database, context.client))
  if (fault !== null) {
    queue.isDirty = true
    return fault
  }
  queue.commands.push(request)
  if (name === 'select')
    queue.database = databaseAfter(request.args[0], queue.database, context.client.settings)
  return QUEUED
}

/** As Redis Cluster does, the port refuses a command over several slots when it is queued, and a whole such transaction at EXEC. */
function refusalInMulti(request: PortRequest, database: number, client: ClientState): ErrorReply | null {
  // If this SELECT failed only at EXEC, the commands behind it would run in the wrong database.
  if (request.name === 'select') return refuseStoredNumber(request.args[0], client)
  // A DEL behind such a COPY would delete the only copy.
  const refusedTarget = request.name === 'copy' ? storedNumberErrorOf(copyTargetOf(request), client) : null
  if (refusedTarget !== null) return refusedTarget.failure
  if (changesSubscriptions(request)) return notInTransaction
  if (request.keys.length < 2 || isPinnedDatabase(database)) return null
  const keys = storedKeysOf(request, database)
  return keys.length > 1 && commonSlotOf(keys) === null ? crossSlot : null
}

/** Returns the argument after the option DB, which follows the two keys. */
const copyTargetOf = ({ args }: PortRequest): Buffer | undefined =>
  args.find((_, at) => at > 2 && args[at - 1]?.toString('latin1').toUpperCase() === 'DB')

/** Returns an error if the command is unknown or its arguments exceed the limits. */
export function validateRequest(request: PortRequest): ErrorReply | null {
  const { name, definition, args, keys, bytes } = request
  if (definition === undefined) return new UnsupportedReply(unknownCommandMessage(request))
  if (!acceptsCount(definition, args)) return wrongArgumentCount(fullNameOf(name, definition, args))
  if (definition.refusal !== undefined) return definition.refusal
  // The node checks the size of published messages.
  if (bytes > STRING_BYTES_MAX && definition.pubsub !== 'publish') {
    if (definition.script === 'source' && (args[0]?.length ?? 0) > STRING_BYTES_MAX) return scriptTooLarge
    if (args.some(({ length }) => length > limits.largeValueBytes)) return valueTooLarge
    if (!definition.fitsProgram && exceedsRow(request)) return argumentTooLarge
  }
  // A script may declare a key that it never uses, and libraries pass an empty one for an unused position.
  return definition.script !== undefined || keys.every(isKey) ? null : wrongKeyLength
}

/** The port keeps some arguments of its own commands, such as a client's name, so they stay small. */
const argumentTooLarge = new ErrorReply(
  `ERR an argument of this command must not exceed ${STRING_BYTES_MAX} bytes (limit: value_bytes)`,
)

/** The port hashes and compiles a script in one step, and would stall its node for a longer one. */
const scriptTooLarge = new ErrorReply(
  `ERR the text of a script must not exceed ${STRING_BYTES_MAX} bytes; pass data as arguments (limit: value_bytes)`,
)

const isKey = ({ length }: Buffer): boolean => length > 0 && length <= limits.keyBytes

/** An expected failure becomes the reply. A handler that does not wait has its reply at once. */
export function runCommand(request: PortRequest, context: Context): Promise<PortReply> | PortReply {
  try {
    const reply = validateRequest(request) ?? request.definition?.run(request.args, context, request) ?? null
    return reply instanceof Promise ? reply.catch(errorReplyOf) : reply
  } catch (error) {
    return errorReplyOf(error)
  }
}

function unknownCommandMessage({ argv: [word = Buffer.alloc(0)], name, args }: PortRequest): string {
  let shown = ''
  for (const one of args) {
    if (shown.length >= SHOWN_BYTES) break
    shown += `'${one.toString('latin1', 0, SHOWN_BYTES - shown.length)}' `
  }
  const begin = `ERR unknown command '${word.toString('latin1', 0, SHOWN_BYTES)}', with args beginning with: ${shown}`
  return leftOutMessageOf(name, word) ?? begin
}
