// The CLUSTER command, which reports to cluster-mode clients which node serves which slots.
import { CommandError, keywordOf, unsupported } from '@quorate/redis-commands'
import { ErrorReply, limits, MapReply, OK, type Reply, slotOf } from '@quorate/protocol'
import { isolated } from '../cluster/failure-detector.ts'
import { slotsIn, type PortTopology } from '../cluster/topology.ts'
import type { PortCommand, Commands, Context } from '../context.ts'
import { help } from './help.ts'

const slots = ({ endpoints }: PortTopology): Reply =>
  endpoints
    .flatMap(({ ranges, host, port, id }) =>
      ranges.map(({ first, last }) => [first, last, [host, port, id, []]] as const),
    )
    .toSorted(([one], [other]) => one - other)

/** Reports one shard per node. Redis clients never see Quorate's real shards. */
const shards = ({ endpoints }: PortTopology): Reply =>
  endpoints.map(({ id, host, port, isAway, ranges }) => {
    const node: readonly (readonly [Reply, Reply])[] = [
      ['id', id],
      ['port', port],
      ['ip', host],
      ['endpoint', host],
      ['role', 'master'],
      ['replication-offset', 0],
      ['health', isAway ? 'fail' : 'online'],
    ]
    return new MapReply([
      ['slots', ranges.flatMap(({ first, last }) => [first, last])],
      ['nodes', [new MapReply(node)]],
    ])
  })

const nodes = ({ endpoints, own }: PortTopology): Reply =>
  endpoints
    .map((endpoint) => {
      const { id, host, port, isAway, ranges } = endpoint
      const flags = `${endpoint === own ? 'myself,' : ''}master${isAway ? ',fail' : ''}`
      const link = isAway ? 'disconnected' : 'connected'
      const served = ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`))
      return `${[id, `${host}:${port}@${port}`, flags, '-', 0, 0, 0, link, ...served].join(' ')}\n`
    })
    .join('')

const info = ({ endpoints }: PortTopology, isIsolated: boolean): string => {
  const served = slotsIn(endpoints.flatMap(({ ranges }) => ranges))
  return [
    `cluster_state:${served === limits.slots && !isIsolated ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${served}`,
    `cluster_slots_ok:${isIsolated ? 0 : served}`,
    `cluster_known_nodes:${endpoints.length}`,
    `cluster_size:${endpoints.filter(({ ranges }) => ranges.length > 0).length}`,
    '',
  ].join('\r\n')
}

const CLUSTER_DISABLED = 'ERR This instance has cluster support disabled'

function cluster(
  [subcommand, ...args]: readonly Buffer[],
  { topology, client, server, clusterClient, mapReaders, now }: Context,
): Reply {
  if (!server.isCluster) throw new CommandError(CLUSTER_DISABLED)
  const wanted = keywordOf(subcommand)
  const [key] = args
  if (wanted === 'KEYSLOT' && key !== undefined) return slotOf(key)
  if (['SLOTS', 'SHARDS', 'NODES'].includes(wanted)) {
    // This node would claim all slots. After an error, a client keeps its map and asks another node.
    if (server.isIsolated()) return isolated
    clusterClient?.learned(topology(), now())
    mapReaders.add(client)
  }
  switch (wanted) {
    case 'SLOTS':
      return slots(topology())
    case 'SHARDS':
      return shards(topology())
    case 'NODES':
      return nodes(topology())
    case 'INFO':
      return info(topology(), server.isIsolated())
    case 'MYID':
    case 'MYSHARDID':
      return topology().own?.id ?? null
    case 'HELP':
      return help('cluster', args)
    default:
      return unsupported(
        `ERR Unknown subcommand or wrong number of arguments for '${subcommand?.toString('latin1')}'. Try CLUSTER HELP.`,
      )
  }
}

/** READONLY and READWRITE are no-ops, because reads are linearizable on every node. */
const readMode: PortCommand = {
  arguments: [0, 0],
  run: (_, { server }) => (server.isCluster ? OK : new ErrorReply(CLUSTER_DISABLED)),
}

export const clusterCommands: Commands = {
  cluster: { arguments: [1, Infinity], run: cluster },
  readonly: readMode,
  readwrite: readMode,
}
