// CLIENT LIST, INFO, KILL and UNBLOCK. `ClientDirectory` decides which clients the caller's token reaches.
import {
  CommandError,
  keywordOf,
  notInteger,
  parseLong,
  syntaxError,
  wrongArgumentCount,
} from '@quorate/redis-commands'
import { OK, REDIS_7_4_LEVEL, type Reply } from '@quorate/protocol'
import type { Context } from '../context.ts'
import type { ClientQuery } from '../state/server-info.ts'

/** No client is a master or a replica, but tools ask for those too. `primary` is Valkey's name. */
const TYPES = new Set(['normal', 'pubsub', 'master', 'primary', 'replica', 'slave'])

function typeOf(given: Buffer): string {
  const type = given.toString('latin1')
  if (!TYPES.has(type.toLowerCase())) throw new CommandError(`ERR Unknown client type '${type}'`)
  return type.toLowerCase()
}

function listFilterOf([option, ...values]: readonly Buffer[]): Pick<ClientQuery, 'ids' | 'type'> {
  if (option === undefined) return {}
  if (keywordOf(option) === 'ID' && values.length > 0) {
    const ids = values.map(parseLong)
    if (ids.includes(null)) throw new CommandError('ERR Invalid client ID')
    return { ids: [...new Set(ids.map(String))] }
  }
  const [type] = values
  if (keywordOf(option) !== 'TYPE' || type === undefined || values.length > 1) return syntaxError()
  return { type: typeOf(type) }
}

function killFilterOf(name: string, value: Buffer, caller: number): Partial<ClientQuery> {
  switch (name) {
    case 'ID': {
      const id = parseLong(value) ?? 0n
      if (id < 1n) throw new CommandError('ERR client-id should be greater than 0')
      return { ids: [String(id)] }
    }
    case 'ADDR':
      return { address: value.toString() }
    case 'LADDR':
      return { localAddress: value.toString() }
    case 'TYPE':
      return { type: typeOf(value) }
    case 'USER':
      return { user: value.toString() }
    case 'MAXAGE': {
      const seconds = parseLong(value)
      if (seconds === null) throw new CommandError('ERR maxage is not an integer or out of range')
      if (seconds < 1n) throw new CommandError('ERR maxage should be greater than 0')
      return { ageMin: Number(seconds) }
    }
    case 'SKIPME':
      if (keywordOf(value) === 'YES') return { except: caller }
      return keywordOf(value) === 'NO' ? { except: undefined } : syntaxError()
    default:
      return syntaxError()
  }
}

export const listClients = async (args: readonly Buffer[], { server }: Context): Promise<Reply> =>
  (await server.clients({ action: 'list', ...listFilterOf(args) })).join('')

export const describeClient = async ({ client, server }: Context): Promise<Reply> =>
  (await server.clients({ action: 'list', ids: [String(client.id)] })).join('')

/** The old form takes an address and can close any client. The new form takes filters, and skips the calling client by default. */
export async function killClients(args: readonly Buffer[], { client, server }: Context): Promise<Reply> {
  if (args.length === 1) {
    const ended = await server.clients({ action: 'kill', address: String(args[0]), caller: client.id })
    if (ended.length === 0) throw new CommandError('ERR No such client')
    return OK
  }
  if (args.length === 0) return wrongArgumentCount('client|kill')
  const query: ClientQuery = { action: 'kill', except: client.id, caller: client.id }
  // As in Redis, the last filter of a name counts, but each must be valid.
  for (let at = 0; at < args.length; at += 2)
    Object.assign(query, killFilterOf(keywordOf(args[at]), args[at + 1] ?? syntaxError(), client.id))
  if (query.ageMin !== undefined && !server.hasLevel(REDIS_7_4_LEVEL))
    throw new CommandError('ERR CLIENT KILL MAXAGE needs a finalized upgrade; run: quorate finalize-upgrade')
  return (await server.clients(query)).length
}

export async function unblockClient(
  [id, mode, extra]: readonly Buffer[],
  { server }: Context,
): Promise<Reply> {
  if (id === undefined) return wrongArgumentCount('client|unblock')
  if (extra !== undefined)
    throw new CommandError(
      "ERR unknown subcommand or wrong number of arguments for 'UNBLOCK'. Try CLIENT HELP.",
    )
  const wanted = mode === undefined ? 'TIMEOUT' : keywordOf(mode)
  if (wanted !== 'TIMEOUT' && wanted !== 'ERROR')
    throw new CommandError('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR')
  const action = wanted === 'ERROR' ? 'unblockWithError' : 'unblock'
  return (await server.clients({ action, ids: [String(parseLong(id) ?? notInteger())] })).length
}
