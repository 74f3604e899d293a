// Emulates Redis Sentinel for clients that use it for discovery. Any node can serve every key, so each node reports itself as the master. A
// client that loses its node, or whose node is isolated, then queries the next node.
//
// Only master names that the operator configured are recognized, because some libraries assume that any server that answers SENTINEL is a
// sentinel.
import { CommandError, helpOf, unsupported } from '@quorate/redis-commands'
import { type ChannelMessage, MapReply, type Reply } from '@quorate/protocol'
import { isolated } from '../cluster/failure-detector.ts'
import type { NodeEndpoint } from '../cluster/topology.ts'
import type { Commands, Context } from '../context.ts'

/** `others` includes unreachable nodes, just as Redis Sentinel includes every sentinel that it knows. */
const state = (name: string, { id, host, port }: NodeEndpoint, flags: string, others: number): MapReply =>
  new MapReply([
    ['name', name],
    ['ip', host],
    ['port', String(port)],
    ['runid', id],
    ['flags', flags],
    ['role-reported', 'master'],
    ['num-slaves', '0'],
    ['num-other-sentinels', String(others)],
    ['quorum', '1'],
  ])

const FORMS = [
  'GET-MASTER-ADDR-BY-NAME <name>',
  'MASTER <name>',
  'MASTERS',
  'REPLICAS <name>',
  'SENTINELS <name>',
  'SLAVES <name>',
]

function sentinel([subcommand, given]: readonly Buffer[], { server, plainTopology }: Context): Reply {
  if (server.masters.length === 0)
    return unsupported("ERR unknown command 'sentinel', with args beginning with: ")
  const wanted = (subcommand ?? '').toString('latin1').toLowerCase()
  if (wanted === 'help') return helpOf('SENTINEL', FORMS)
  const name = (given ?? '').toString()
  const { own, endpoints } = plainTopology()
  const others = endpoints.length - 1
  const isKnown = server.masters.includes(name)
  // Each subcommand denies in the way that makes its users ask the next sentinel: redis-py reads the flags, and node-redis needs an error.
  const isIsolated = server.isIsolated()
  if (wanted === 'get-master-addr-by-name')
    return isKnown && own && !isIsolated ? [own.host, String(own.port)] : null
  const flags = isIsolated ? 'master,s_down,o_down' : 'master'
  if (wanted === 'masters') return own ? server.masters.map((one) => state(one, own, flags, others)) : []
  if (!isKnown || own === undefined) throw new CommandError('ERR No such master with that name')
  switch (wanted) {
    case 'master':
      return isIsolated ? isolated : state(name, own, flags, others)
    case 'sentinels':
      return endpoints
        .filter((endpoint) => endpoint !== own && !endpoint.isAway)
        .map((endpoint) => state(endpoint.id, endpoint, 'sentinel', others))
    case 'replicas':
    case 'slaves':
      return []
    default:
      throw new CommandError(`ERR Unknown sentinel subcommand '${subcommand?.toString('latin1')}'`)
  }
}

type Address = Pick<NodeEndpoint, 'host' | 'port'>

/** Returns the message with which Redis Sentinel announces a failover. */
export const switchMasterMessage = (name: string, from: Address, to: Address): ChannelMessage => ({
  kind: 'channel',
  channel: Buffer.from('+switch-master'),
  payload: Buffer.from(`${name} ${from.host} ${from.port} ${to.host} ${to.port}`),
  key: null,
})

export const sentinelCommands: Commands = {
  sentinel: { arguments: [1, Infinity], run: sentinel },
}
