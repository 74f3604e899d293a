// CONFIG. Clients can change only `notify-keyspace-events` and `tracking-table-max-keys`. All other settings are flags of the node.
import { CommandError, DATABASES_PER_PORT, keywordOf, wrongArgumentCount } from '@quorate/redis-commands'
import { formatKeyspaceEvents, MapReply, OK, parseKeyspaceEvents, type Reply } from '@quorate/protocol'
import type { Commands, Context } from '../context.ts'
import { matcherOf } from '../keyspace/glob.ts'
import { maxMemoryOf } from '../keyspace/memory-use.ts'
import { ErrorWithCause } from '../protocol/error-causes.ts'
import { SLOW_ENTRIES_MAX, SLOW_MS } from '../state/slow-log.ts'
import { help } from './help.ts'
import { evictionPolicyOf } from './info.ts'

const EVENTS = 'notify-keyspace-events'
const TRACKED_KEYS = 'tracking-table-max-keys'

const lowerOf = (word: Buffer | undefined): string => keywordOf(word).toLowerCase()

/** A setting is left out if its value is null. */
const settings: Readonly<Record<string, (context: Context) => string | null | Promise<string>>> = {
  // Every write is synced to the log before it is confirmed, and there are no RDB files.
  appendonly: () => 'yes',
  appendfsync: () => 'always',
  save: () => '',
  maxclients: ({ server }) => (server.connectionsMax() < Infinity ? String(server.connectionsMax()) : null),
  maxmemory: (context) => String(maxMemoryOf(context)),
  port: ({ server }) => String(server.port),
  timeout: () => '0',
  databases: () => String(DATABASES_PER_PORT),
  'maxmemory-policy': evictionPolicyOf,
  'latency-monitor-threshold': () => '0',
  'latency-tracking': () => 'no',
  'slowlog-log-slower-than': () => String(SLOW_MS * 1_000),
  'slowlog-max-len': () => String(SLOW_ENTRIES_MAX),
  [TRACKED_KEYS]: ({ tracking }) => String(tracking.node.table.keysMax),
  [EVENTS]: async ({ subscriber }) => formatKeyspaceEvents(await subscriber.client.events()),
}

async function configGet(patterns: readonly Buffer[], context: Context): Promise<Reply> {
  const found = new Map<string, string>()
  for (const pattern of patterns) {
    await context.client.slice.yieldIfOver()
    const matches = matcherOf(Buffer.from(lowerOf(pattern)))
    for (const [name, read] of Object.entries(settings)) {
      const value = !found.has(name) && matches(Buffer.from(name)) ? await read(context) : null
      if (value !== null) found.set(name, value)
    }
  }
  return new MapReply([...found])
}

const notAllowed = (words: string): CommandError =>
  new CommandError(
    new ErrorWithCause(`NOPERM CONFIG ${words} needs a token that may write all keys`, 'notAllowed'),
  )

function resetStats(args: readonly Buffer[], { server }: Context): Reply {
  if (args.length > 0) throw new CommandError(wrongArgumentCount('config|resetstat'))
  if (server.resetStats()) return OK
  throw notAllowed('RESETSTAT')
}

/** The limit applies to this node until it restarts. */
function limitTrackedKeys(value: Buffer, { server, tracking }: Context): Reply {
  const text = value.toString('latin1')
  if (!/^\d{1,15}$/.test(text))
    throw new CommandError(
      `ERR CONFIG SET failed (possibly related to argument '${TRACKED_KEYS}') - argument couldn't be parsed into an integer`,
    )
  if (!server.writesAllKeys()) throw notAllowed(`SET ${TRACKED_KEYS}`)
  tracking.node.limitKeys(Number(text))
  return OK
}

async function config([subcommand, ...args]: readonly Buffer[], context: Context): Promise<Reply> {
  const wanted = keywordOf(subcommand)
  if (wanted === 'GET') return configGet(args, context)
  if (wanted === 'HELP') return help('config', args)
  if (wanted === 'RESETSTAT') return resetStats(args, context)
  const [name, value] = args
  if (wanted === 'SET' && lowerOf(name) === TRACKED_KEYS && value !== undefined && args.length === 2)
    return limitTrackedKeys(value, context)
  if (wanted !== 'SET' || lowerOf(name) !== EVENTS || args.length > 2)
    throw new CommandError(
      'ERR CONFIG can only set notify-keyspace-events and tracking-table-max-keys; other settings are startup options of the node',
    )
  if (value === undefined) throw new CommandError("ERR wrong number of arguments for 'config|set' command")
  const events = parseKeyspaceEvents(value.toString('latin1'))
  if (events === null)
    throw new CommandError(
      `ERR CONFIG SET failed (possibly related to argument '${EVENTS}') - Invalid event class character. Use 'Ag$lshzxeKEtmdn'.`,
    )
  await context.subscriber.client.setEvents(events)
  return OK
}

export const configCommands: Commands = { config: { arguments: [1, Infinity], run: config } }
