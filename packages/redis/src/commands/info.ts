// Builds the INFO reply, which tools and libraries search for specific fields. Fields that do not apply to Quorate are omitted, or set to 0
// if tools need a number.
import process from 'node:process'
import { CommandError, isPinnedDatabase } from '@quorate/commands'
import { ownSlotFraction } from '../cluster/own-slots.ts'
import type { Context } from '../context.ts'
import { countAllDatabases } from '../keyspace/count-keys.ts'
import type { ServerInfo } from '../server/server-info.ts'

/** The Redis version that this server reports. Clients use it to decide which commands are available. */
export const REDIS_VERSION = '7.0.15'

type Lines = Readonly<Record<string, string | number>>

export const modeOf = ({ isCluster }: ServerInfo): string => (isCluster ? 'cluster' : 'standalone')

/** Returns the eviction policy of the selected database. Job queues read it to check that their keys are never evicted. */
export const evictionPolicyOf = ({ client, topology }: Context): string =>
  isPinnedDatabase(client.database) || topology().bytesMax === 0 ? 'noeviction' : 'allkeys-lru'

/** The INFO sections, with the same names and order as in Redis. */
const sections: Readonly<Record<string, (context: Context) => Lines>> = {
  Server: ({ server }) => ({
    redis_version: REDIS_VERSION,
    redis_mode: modeOf(server),
    process_id: process.pid,
    tcp_port: server.port,
    uptime_in_seconds: Math.floor(process.uptime()),
  }),
  Clients: ({ server }) => ({
    connected_clients: server.connections(),
    blocked_clients: server.clients().filter(({ unblock }) => unblock !== null).length,
  }),
  Memory: (context) => {
    const { server, topology } = context
    const { bytesMax } = topology()
    return {
      used_memory: server.numbers().bytes,
      used_memory_rss: process.memoryUsage.rss(),
      maxmemory: bytesMax,
      maxmemory_policy: evictionPolicyOf(context),
    }
  },
  Persistence: () => ({ loading: 0, aof_enabled: 1 }),
  Stats: ({ server }) => {
    const { hits, misses, evictions, expiries } = server.numbers()
    return { expired_keys: expiries, evicted_keys: evictions, keyspace_hits: hits, keyspace_misses: misses }
  },
  Replication: () => ({ role: 'master', connected_slaves: 0 }),
  // Always 1, because every port reports the slot map through CLUSTER.
  Cluster: () => ({ cluster_enabled: 1 }),
}

/** The last section, and the only one that asks the shards. If they cannot tell, it has this node's estimate for all databases together. */
async function keyspaceLines(context: Context, isNamed: boolean): Promise<Lines> {
  const counts = (await countAllDatabases(context, isNamed)) ?? [
    { database: 0, keys: Math.round(context.server.numbers().keys * ownSlotFraction(context)), expiring: 0 },
  ]
  return Object.fromEntries(
    counts
      .filter(({ keys }) => keys > 0)
      .map(({ database, keys, expiring }) => [`db${database}`, `keys=${keys},expires=${expiring},avg_ttl=0`]),
  )
}

/** The maximum number of section names in one INFO. A million names would block the node for over a second. */
const NAMES_MAX = 1_000

const ALL = new Set(['all', 'default', 'everything'])

/** Returns the named sections (case-insensitive), or all sections if no name is given. */
export async function info(args: readonly Buffer[], context: Context): Promise<string> {
  if (args.length > NAMES_MAX) throw new CommandError(`ERR INFO takes at most ${NAMES_MAX} names`)
  const wanted = new Set(args.map((name) => name.toString('latin1').toLowerCase()))
  const isWanted = (name: string): boolean =>
    wanted.size === 0 || wanted.has(name.toLowerCase()) || [...wanted].some((one) => ALL.has(one))
  const found = Object.entries(sections)
    .filter(([name]) => isWanted(name))
    .map(([name, linesOf]): [string, Lines] => [name, linesOf(context)])
  if (isWanted('Keyspace')) found.push(['Keyspace', await keyspaceLines(context, wanted.has('keyspace'))])
  return found
    .map(([name, fields]) => {
      const lines = Object.entries(fields).map(([key, value]) => `${key}:${value}\r\n`)
      return `# ${name}\r\n${lines.join('')}`
    })
    .join('\r\n')
}
