// Connection and server commands. Client libraries send some of them when they connect, often just to see whether they succeed.
import { type ErrorReply, MapReply, OK, type Reply, StatusReply } from '@quorate/protocol'
import {
  CommandError,
  keywordOf,
  parseDatabase,
  shownDatabase,
  StoredNumberError,
  syntaxError,
  timeReply,
  unsupported,
  waitAofReply,
  waitReply,
  wrongArgumentCount,
} from '@quorate/redis-commands'
import { type ClientState, type Commands, type Context, newClient, type OrderSetting } from '../context.ts'
import { describeClient, killClients, listClients, unblockClient } from './clients.ts'
import { isolated } from '../cluster/failure-detector.ts'
import { help } from './help.ts'
import { info, modeOf, versionOf } from './info.ts'
import { orderOfClientCommand, trackingCommand } from './tracking.ts'

/** Names must not contain spaces, because other programs parse them out of the space-separated CLIENT LIST output. */
function parseClientName(given: Buffer | undefined, subject = 'Client names'): string {
  const name = (given ?? syntaxError()).toString()
  if (/[^!-~\u0080-\uFFFF]/.test(name))
    throw new CommandError(`ERR ${subject} cannot contain spaces, newlines or special characters.`)
  return name
}

function hello([version, ...rest]: readonly Buffer[], { client, server }: Context): Reply {
  if (version !== undefined) {
    const wanted = version.toString('latin1')
    if (wanted !== '2' && wanted !== '3') throw new CommandError('NOPROTO unsupported protocol version')
    let { name } = client
    for (let at = 0; at < rest.length; at += 1) {
      const option = keywordOf(rest[at])
      // Skip the credentials, because the dispatcher has already handled them.
      if (option === 'AUTH' && at + 2 < rest.length) at += 2
      else if (option === 'SETNAME' && at + 1 < rest.length) name = parseClientName(rest[(at += 1)])
      else syntaxError()
    }
    client.name = name
    client.version = wanted === '3' ? 3 : 2
  }
  return new MapReply([
    ['server', 'redis'],
    ['version', versionOf(server)],
    ['proto', client.version],
    ['id', client.id],
    ['mode', modeOf(server)],
    ['role', server.isIsolated() ? 'replica' : 'master'],
    ['modules', []],
  ])
}

/** The number of HELLO arguments to search for AUTH and its token. */
const HELLO_ARGUMENTS = 7

/** The token is the password, and the username is ignored. */
function tokenInHello(all: readonly Buffer[]): string | undefined {
  const args = all.slice(0, HELLO_ARGUMENTS).map((argument) => argument.toString('latin1'))
  for (let at = 1; at < args.length; at += 2) {
    const option = args[at]?.toLowerCase()
    if (option === 'auth') return args[at + 2]
    if (option !== 'setname') return undefined
  }
  return undefined
}

function reply(given: Buffer | undefined, client: Context['client']): Reply {
  const wanted = keywordOf(given).toLowerCase()
  if (wanted !== 'on' && wanted !== 'off' && wanted !== 'skip') return syntaxError()
  // SKIP is ignored while replies are off, so that they stay off afterwards.
  if (wanted !== 'skip' || client.replies === 'on') client.replies = wanted
  return OK
}

function setInfo([attribute, value, extra]: readonly Buffer[], client: ClientState): Reply {
  if (value === undefined || extra !== undefined) return wrongArgumentCount('client|setinfo')
  const given = attribute?.toString('latin1')
  if (keywordOf(attribute) === 'LIB-NAME') client.library = parseClientName(value, given)
  else if (keywordOf(attribute) === 'LIB-VER') client.libraryVersion = parseClientName(value, given)
  else throw new CommandError(`ERR Unrecognized option '${given}'`)
  return OK
}

function clientCommand([subcommand, ...rest]: readonly Buffer[], context: Context): Promise<Reply> | Reply {
  const { client } = context
  switch (keywordOf(subcommand)) {
    case 'HELP':
      return help('client', rest)
    case 'SETNAME':
      client.name = parseClientName(rest[0])
      return OK
    case 'GETNAME':
      return client.name === '' ? null : client.name
    case 'ID':
      return client.id
    case 'SETINFO':
      return setInfo(rest, client)
    case 'NO-EVICT':
    case 'NO-TOUCH':
      return OK
    case 'INFO':
      return describeClient(context)
    case 'KILL':
      return killClients(rest, context)
    case 'UNBLOCK':
      return unblockClient(rest, context)
    case 'REPLY':
      return reply(rest[0], client)
    case 'LIST':
      return listClients(rest, context)
    case 'TRACKING':
    case 'TRACKINGINFO':
    case 'CACHING':
    case 'GETREDIR':
      return trackingCommand(keywordOf(subcommand), rest, context)
    // ioredis sends this when it connects, and Redis 7 refuses it too. So it is not logged as a missing command.
    case 'MAINT_NOTIFICATIONS':
      throw new CommandError(unknownSubcommand(subcommand))
    default:
      return unsupported(unknownSubcommand(subcommand))
  }
}

const unknownSubcommand = (name: Buffer | undefined): string =>
  `ERR unknown subcommand '${name?.toString('latin1')}'. Try CLIENT HELP.`

/** Returns how many followers have a write on disk when it is acknowledged. This is constant, because every write waits for a majority. */
function copiesOf({ cache }: Context): number {
  const copies = (cache.shardMap?.().groups ?? []).map(({ replicas }) => replicas.length)
  return Math.floor(Math.min(...copies) / 2)
}

function ping([text]: readonly Buffer[], { subscriber, server }: Context): Reply {
  if (subscriber.isInSubscriberMode) return ['pong', text ?? '']
  // Pub/sub needs no leader, so a subscriber's connection works in either protocol.
  if (server.isIsolated() && !subscriber.hasSubscriptions) return isolated
  return text ?? new StatusReply('PONG')
}

/** The plain port keeps the order of a pipeline. Each database is a slot of its own, so a change of database must be a barrier. */
function orderOfSelect([given]: readonly Buffer[], { client }: OrderSetting): 'atOnce' | undefined {
  const { database, settings } = client
  return settings.isCluster || given?.toString('latin1') === String(shownDatabase(database, settings))
    ? 'atOnce'
    : undefined
}

/**
 * Returns the error for a SELECT of 16 to 31, and leaves the connection without a database. After any other mistake, such as `SELECT 99`,
 * the connection goes on as in Redis.
 */
export function refuseStoredNumber(given: Buffer | undefined, client: ClientState): ErrorReply | null {
  const error = storedNumberErrorOf(given, client)
  if (error !== null) client.refusedDatabase = error.database
  return error?.failure ?? null
}

export function storedNumberErrorOf(
  given: Buffer | undefined,
  { settings }: ClientState,
): StoredNumberError | null {
  try {
    parseDatabase(given, settings)
    return null
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    return error instanceof StoredNumberError ? error : null
  }
}

function select([given]: readonly Buffer[], { client }: Context): Reply {
  const refusal = refuseStoredNumber(given, client)
  if (refusal !== null) return refusal
  client.database = parseDatabase(given, client.settings)
  client.refusedDatabase = null
  return OK
}

export const connectionCommands: Commands = {
  ping: {
    arguments: [0, 1],
    // No write may start behind a CLUSTERDOWN, because go-redis would send it again.
    orderOf: (_, { server }) => (server?.isIsolated() === true ? undefined : 'inTurn'),
    servesSubscribers: true,
    run: ping,
  },
  echo: { arguments: [1, 1], order: 'inTurn', run: ([text = null]) => text },
  hello: { arguments: [0, Infinity], tokenIn: tokenInHello, run: hello },
  // The dispatcher has already verified the token and switched to it. A wrong token never reaches this handler.
  auth: {
    arguments: [1, 2],
    tokenIn: (args) => (args.length > 2 ? undefined : args.at(-1)?.toString('latin1')),
    run: () => OK,
  },
  select: {
    arguments: [1, 1],
    orderOf: orderOfSelect,
    run: select,
  },
  reset: {
    arguments: [0, 0],
    inMulti: 'runs',
    servesSubscribers: true,
    run: (_, { client, subscriber, tracking }) => {
      subscriber.unsubscribeAll()
      tracking.stop()
      const { id, address, since, slice, end, settings } = client
      Object.assign(client, newClient(id, address, since, slice, end, settings))
      return new StatusReply('RESET')
    },
  },
  client: { arguments: [1, Infinity], orderOf: orderOfClientCommand, run: clientCommand },
  info: { arguments: [0, Infinity], run: info },
  role: {
    arguments: [0, 0],
    run: (_, { server }) => (server.isIsolated() ? ['slave', '', 0, 'connect', -1] : ['master', 0, []]),
  },
  time: { arguments: [0, 0], order: 'inTurn', run: (_, { now }) => timeReply(now()) },
  wait: { arguments: [2, 2], run: (args, context) => waitReply(args, copiesOf(context)) },
  waitaof: { arguments: [3, 3], run: (args, context) => waitAofReply(args, 1, copiesOf(context)) },
}
