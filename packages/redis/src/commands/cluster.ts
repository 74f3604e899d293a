// Tells clients in cluster mode which node to ask for which slots.
import { limits, slotOf } from '@quorate/protocol'
import type { Commands, Context } from '../context.ts'
import { type Layout, slotsIn } from '../layout.ts'
import { OK, Pairs, type Reply } from '../protocol/reply.ts'
import { missing, CommandError, wordOf } from './read-argument.ts'

const slots = ({ endpoints }: Layout): Reply =>
  endpoints
    .flatMap(({ runs, host, port, id }) =>
      runs.map(({ first, last }) => [first, last, [host, port, id, []]] as const),
    )
    .toSorted(([one], [other]) => one - other)

/** One shard for each node: clients see no others. */
const shards = ({ endpoints }: Layout): Reply =>
  endpoints.map(({ id, host, port, isAway, runs }) => {
    const node: readonly (readonly [Reply, Reply])[] = [
      ['id', id],
      ['port', port],
      ['ip', host],
      ['endpoint', host],
      ['role', 'master'],
      ['replication-offset', 0],
      ['health', isAway ? 'fail' : 'online'],
    ]
    return new Pairs([
      ['slots', runs.flatMap(({ first, last }) => [first, last])],
      ['nodes', [new Pairs(node)]],
    ])
  })

const nodes = ({ endpoints, own }: Layout): Reply =>
  endpoints
    .map((endpoint) => {
      const { id, host, port, isAway, runs } = endpoint
      const flags = `${endpoint === own ? 'myself,' : ''}master${isAway ? ',fail' : ''}`
      const link = isAway ? 'disconnected' : 'connected'
      const served = runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`))
      return `${[id, `${host}:${port}@${port}`, flags, '-', 0, 0, 0, link, ...served].join(' ')}\n`
    })
    .join('')

const info = ({ endpoints }: Layout): string => {
  const served = slotsIn(endpoints.flatMap(({ runs }) => runs))
  return [
    `cluster_state:${served === limits.slots ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${served}`,
    `cluster_slots_ok:${served}`,
    `cluster_known_nodes:${endpoints.length}`,
    `cluster_size:${endpoints.filter(({ runs }) => runs.length > 0).length}`,
    '',
  ].join('\r\n')
}

/**
 * StackExchange.Redis asks every server, and takes any answer for a cluster, in which it refuses databases and MGET. It names itself in the
 * name of its library; older versions do so in the name of the client.
 */
const TAKES_ANY_ANSWER = /\bSE\.Redis/i

function cluster(
  [part, ...given]: readonly Buffer[],
  { layout, client, server, clusterClient }: Context,
): Reply {
  if (!server.isCluster && TAKES_ANY_ANSWER.test(`${client.library} ${client.name}`))
    throw new CommandError('ERR This instance has cluster support disabled')
  const wanted = wordOf(part)
  const [key] = given
  if (wanted === 'KEYSLOT' && key !== undefined) return slotOf(key)
  if (['SLOTS', 'SHARDS', 'NODES'].includes(wanted)) clusterClient?.learned(layout())
  switch (wanted) {
    case 'SLOTS':
      return slots(layout())
    case 'SHARDS':
      return shards(layout())
    case 'NODES':
      return nodes(layout())
    case 'INFO':
      return info(layout())
    case 'MYID':
      return layout().own?.id ?? null
    default:
      return missing(
        `ERR Unknown subcommand or wrong number of arguments for '${String(part)}'. Try CLUSTER HELP.`,
      )
  }
}

export const clusterCommands: Commands = {
  cluster: { arguments: [1, Infinity], run: cluster },
  // Reads are linearizable wherever they are asked for.
  readonly: { arguments: [0, 0], run: () => OK },
  readwrite: { arguments: [0, 0], run: () => OK },
}
