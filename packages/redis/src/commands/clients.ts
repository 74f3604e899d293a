// CLIENT LIST, INFO, KILL and UNBLOCK. `ClientDirectory` decides which clients the caller's token reaches.
import {
  CommandError,
  integerOf,
  keywordOf,
  OK,
  parseOptions,
  type Reply,
  syntaxError,
} from '@quorate/commands'
import type { Context } from '../context.ts'
import type { ClientQuery } from '../state/server-info.ts'

/** No client is a master or a replica, but tools ask for those too. */
const TYPES = new Set(['normal', 'pubsub', 'master', 'replica', 'slave'])

function listFilterOf([option, ...values]: readonly Buffer[]): Pick<ClientQuery, 'ids' | 'type'> {
  if (option === undefined) return {}
  const texts = values.map((value) => value.toString('latin1'))
  if (keywordOf(option) === 'ID' && texts.length > 0) {
    if (!texts.every((text) => /^-?\d{1,19}$/.test(text))) throw new CommandError('ERR Invalid client ID')
    return { ids: [...new Set(texts)] }
  }
  const [type] = texts
  if (keywordOf(option) !== 'TYPE' || type === undefined || texts.length > 1) return syntaxError()
  if (!TYPES.has(type.toLowerCase())) throw new CommandError(`ERR Unknown client type '${type}'`)
  return { type: type.toLowerCase() }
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
  const kinds = {
    ID: 'value',
    ADDR: 'value',
    LADDR: 'value',
    SKIPME: 'value',
    TYPE: 'value',
    USER: 'value',
  } as const
  const options = parseOptions(args, kinds)
  if (options.size === 0) return syntaxError()
  const [id, address, localAddress, skipMe, type, user] = Object.keys(kinds).map((name) =>
    options.get(name)?.toString(),
  )
  const ended = await server.clients({
    action: 'kill',
    ids: id === undefined ? undefined : [id],
    address,
    localAddress,
    type: type?.toLowerCase(),
    user,
    except: skipMe?.toLowerCase() === 'no' ? undefined : client.id,
    caller: client.id,
  })
  return ended.length
}

export async function unblockClient([id, mode]: readonly Buffer[], { server }: Context): Promise<Reply> {
  const wanted = mode === undefined ? 'TIMEOUT' : keywordOf(mode)
  if (wanted !== 'TIMEOUT' && wanted !== 'ERROR')
    throw new CommandError('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR')
  const action = wanted === 'ERROR' ? 'unblockWithError' : 'unblock'
  return (await server.clients({ action, ids: [String(integerOf(id))] })).length
}
