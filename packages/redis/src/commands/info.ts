// Builds the INFO reply, which tools and libraries search for specific fields. Fields that Quorate does not measure are omitted.
//
// The Prometheus exporter therefore has no metrics of RDB files, replicas, the allocator, latency, channels or rejected connections.
// `used_memory_peak` is the highest value that INFO has seen at this port, and `mem_fragmentation_ratio` divides `used_memory_rss` by the
// node's heap and buffers. `avg_ttl` is always 0. The statistics of commands and errors cover one port, without the commands
// that scripts call. With more than 256 clients, `blocked_clients`, `pubsub_clients` and the network bytes can be a second old.
// In a plain INFO, so can all sections but `CURRENT_SECTIONS`.
import os from 'node:os'
import process from 'node:process'
import {
  CommandError,
  isPinnedDatabase,
  redisVersionOf,
  shownDatabase,
  storedDatabase,
} from '@quorate/redis-commands'
import { REDIS_7_4_LEVEL } from '@quorate/protocol'
import { ownSlotFraction } from '../keyspace/own-slots.ts'
import type { Context } from '../context.ts'
import { Measurement, sharedMeasurement } from '../keyspace/measurement.ts'
import { databaseQuotaOf, maxMemoryOf, memoryMeasureOf, usedMemoryOf } from '../keyspace/memory-use.ts'
import type { ServerInfo } from '../state/server-info.ts'

export const versionOf = (server: ServerInfo): string => redisVersionOf(server.hasLevel(REDIS_7_4_LEVEL))

const ARCH_BITS = ['arm', 'ia32', 'mips', 'mipsel', 'ppc', 's390'].includes(process.arch) ? 32 : 64
const OS = `${os.type()} ${os.release()} ${os.machine()}`
const DAY_SECONDS = 86_400

type Lines = Readonly<Record<string, string | number>>

/** `hasNames` is false for the plain INFO of libraries. */
type Section = (context: Context, measured: Measurement, hasNames: boolean) => Lines | Promise<Lines>

export const modeOf = ({ isCluster }: ServerInfo): string => (isCluster ? 'cluster' : 'standalone')

/** Returns the eviction policy of the selected database. Job queues read it to check that their keys are never evicted. */
export const evictionPolicyOf = ({ client, server, topology }: Context): string =>
  isPinnedDatabase(client.database) || topology().bytesMax > 0
    ? server.policyOf(client.database)
    : 'noeviction'

/** Returns a size both as a number and in the style of Redis, as in `1.50M`. */
function sizeLines(name: string, bytes: number): Lines {
  const power = Math.min(5, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  const human = power === 0 ? `${bytes}B` : `${(bytes / 1_024 ** power).toFixed(2)}${'BKMGTP'[power]}`
  return { [name]: bytes, [`${name}_human`]: human }
}

/** The INFO sections, with the same names and order as in Redis. */
const sections: Readonly<Record<string, Section>> = {
  Server: ({ server, now, runtime }) => ({
    redis_version: versionOf(server),
    redis_mode: modeOf(server),
    os: OS,
    arch_bits: ARCH_BITS,
    // Valkey has the same field. `quorate copy` reads it.
    server_name: 'quorate',
    process_id: process.pid,
    run_id: server.runId,
    tcp_port: server.port,
    server_time_usec: now() * 1_000,
    uptime_in_seconds: Math.floor(runtime.clock.monotonicMs() / 1_000),
    uptime_in_days: Math.floor(runtime.clock.monotonicMs() / 1_000 / DAY_SECONDS),
  }),
  Clients: ({ server, tracking }) => {
    const { connected, blocked, subscribers } = server.activity()
    const max = server.connectionsMax()
    return {
      connected_clients: connected,
      ...(max < Infinity && { maxclients: max }),
      blocked_clients: blocked,
      tracking_clients: tracking.node.stats.clients,
      pubsub_clients: subscribers,
    }
  },
  Memory: async (context, { numbers, memory }, hasNames) => {
    const { server } = context
    const used = await usedMemoryOf(context, numbers, hasNames)
    const { rss, heapUsed, external } = memory
    return {
      ...sizeLines('used_memory', used),
      ...sizeLines('used_memory_rss', rss),
      ...sizeLines('used_memory_peak', server.peakOf(used, memoryMeasureOf(context))),
      ...sizeLines('total_system_memory', memory.total),
      ...sizeLines('maxmemory', maxMemoryOf(context)),
      // Redis has no such field. `quorate copy` reads it.
      database_maxmemory: databaseQuotaOf(context),
      maxmemory_policy: evictionPolicyOf(context),
      // `used_memory` counts entries, so the process is compared with its own allocations.
      mem_fragmentation_ratio: (rss / (heapUsed + external)).toFixed(2),
    }
  },
  Persistence: () => ({
    loading: 0,
    async_loading: 0,
    rdb_bgsave_in_progress: 0,
    aof_enabled: 1,
    aof_rewrite_in_progress: 0,
  }),
  Stats: ({ server, tracking }, { numbers }) => {
    const { keys, items, prefixes } = tracking.node.stats
    const { hits, misses, evictions, expiries } = numbers
    const { accepted, callsPerSecond, inputBytes, outputBytes } = server.activity()
    const { calls, errors } = server.commandStats
    return {
      total_connections_received: accepted,
      total_commands_processed: calls,
      instantaneous_ops_per_sec: callsPerSecond,
      total_net_input_bytes: inputBytes,
      total_net_output_bytes: outputBytes,
      expired_keys: expiries,
      evicted_keys: evictions,
      keyspace_hits: hits,
      keyspace_misses: misses,
      tracking_total_keys: keys,
      tracking_total_items: items,
      tracking_total_prefixes: prefixes,
      total_error_replies: [...errors.values()].reduce((sum, count) => sum + count, 0),
    }
  },
  // An isolated node appears as a replica without its master, because load balancers and Sentinel clients look for `role:master`.
  Replication: ({ server }) => ({
    ...(server.isIsolated() ? { role: 'slave', master_link_status: 'down' } : { role: 'master' }),
    connected_slaves: 0,
  }),
  CPU: () => {
    const { system, user } = process.cpuUsage()
    return { used_cpu_sys: (system / 1e6).toFixed(6), used_cpu_user: (user / 1e6).toFixed(6) }
  },
  Modules: () => ({}),
  // The Prometheus exporter reads the values by their position.
  Commandstats: ({ server }) =>
    Object.fromEntries(
      server.commandStats.used.map(({ name, calls, workUs, rejected, failed }) => [
        `cmdstat_${name}`,
        `calls=${calls},usec=${Math.round(workUs)},usec_per_call=${(workUs / Math.max(1, calls)).toFixed(2)},rejected_calls=${rejected},failed_calls=${failed}`,
      ]),
    ),
  Errorstats: ({ server }) =>
    Object.fromEntries(
      [...server.commandStats.errors].map(([code, count]) => [`errorstat_${code}`, `count=${count}`]),
    ),
  Cluster: ({ server }) => ({ cluster_enabled: Number(server.isCluster) }),
  Keyspace: keyspaceLines,
}

/** If the shards cannot tell their counts, the section has this node's estimate for all databases together. */
async function keyspaceLines(context: Context, measured: Measurement): Promise<Lines> {
  const { settings } = context.client
  const counts = (await measured.counts) ?? [
    {
      database: storedDatabase(0, settings),
      keys: Math.round(measured.numbers.keys * ownSlotFraction(context)),
      expiring: 0,
    },
  ]
  return Object.fromEntries(
    counts
      .map(({ database, keys, expiring }) => ({
        database: shownDatabase(database, settings),
        keys,
        expiring,
      }))
      .filter(({ database, keys }) => database !== null && keys > 0)
      .map(({ database, keys, expiring }) => [`db${database}`, `keys=${keys},expires=${expiring},avg_ttl=0`]),
  )
}

/** The maximum number of section names in one INFO. A million names would block the node for over a second. */
const NAMES_MAX = 1_000

/** Returns the named sections (case-insensitive), or the default sections if no name is given. */
export async function info(args: readonly Buffer[], context: Context): Promise<string> {
  if (args.length === 0) return plainInfo(context)
  if (args.length > NAMES_MAX) throw new CommandError(`ERR INFO takes at most ${NAMES_MAX} names`)
  const wanted = new Set(args.map((name) => name.toString('latin1').toLowerCase()))
  const wantsAll = wanted.has('all') || wanted.has('everything')
  const measured = new Measurement(context, wanted.has('keyspace'))
  const texts = Object.entries(sections)
    .filter(
      ([name]) => wantsAll || wanted.has(name.toLowerCase()) || (wanted.has('default') && isDefault(name)),
    )
    .map(async ([name, linesOf]) => textOf(name, await linesOf(context, measured, true)))
  return (await Promise.all(texts)).join('\r\n')
}

const isDefault = (name: string): boolean => name !== 'Commandstats'
const defaultSections = Object.entries(sections).filter(([name]) => isDefault(name))
/**
 * Clients decide by these sections how to use the node, or compare their counters before and after a command. Even a plain INFO therefore
 * has them up to date, except for the hits, misses, evictions and expiries, which are measured.
 */
const CURRENT_SECTIONS = new Set(['Server', 'Clients', 'Stats', 'Replication', 'Errorstats', 'Cluster'])

/** For each shared measurement, the texts by the client's mode and database. A current section is null. */
const sharedTexts = new WeakMap<Measurement, Map<string, Promise<readonly (string | null)[]>>>()

async function plainInfo(context: Context): Promise<string> {
  const measured = sharedMeasurement(context)
  const byClient = sharedTexts.get(measured) ?? new Map<string, Promise<readonly (string | null)[]>>()
  const key = `${context.client.settings.isCluster} ${context.client.database}`
  const shared =
    byClient.get(key) ??
    Promise.all(
      defaultSections.map(async ([name, linesOf]) =>
        CURRENT_SECTIONS.has(name) ? null : textOf(name, await linesOf(context, measured, false)),
      ),
    )
  sharedTexts.set(measured, byClient.set(key, shared))
  const known = await shared
  const texts: string[] = []
  for (const [at, [name, linesOf]] of defaultSections.entries())
    texts.push(known[at] ?? textOf(name, await linesOf(context, measured, false)))
  return texts.join('\r\n')
}

function textOf(name: string, lines: Lines): string {
  let text = `# ${name}\r\n`
  for (const [field, value] of Object.entries(lines)) text += `${field}:${value}\r\n`
  return text
}
