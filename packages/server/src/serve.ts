// Builds a node with its real dependencies and runs it in this process.
import { anyCodec, type InspectedClient } from '@quorate/inspection'
import { verifyLuaModule } from '@quorate/lua'
import {
  createNode,
  type NodeEvent,
  type NodeOptions,
  type NodeSettings,
  type QuorateNode,
} from '@quorate/node'
import type { ClusterMember } from '@quorate/protocol'
import type { RedisServer } from '@quorate/redis'
import { createRealTimers } from '@quorate/runtime'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { type ServerExit, SetupError } from './process/server-exit.ts'
import {
  avoidFastApiCalls,
  enlargeBufferPool,
  isPoolSmall,
  letHeapGrow,
  limitYoungGeneration,
} from './process/tuning.ts'
import { onStopSignals } from './process/stop-signals.ts'
import { createInternalNetwork } from './internal-client/internal-network.ts'
import { createLog } from './log/log.ts'
import { exposureOf, type ServeFlags, settingNames } from './flags.ts'
import type { OperatorHttpDeps } from './operator-port/operator-http.ts'
import { RecentEvents } from './log/recent-events.ts'
import { RedisReadiness } from './redis-port/redis-readiness.ts'
import { type Port, type Process, runNode } from './process/run-node.ts'
import { AdminToken } from './process/admin-token.ts'

/** What the command line knows about the process. */
export interface ServerHost {
  /** Writes to standard error, which gets the log. */
  readonly err: (text: string) => void
  readonly errIsTerminal: boolean
  readonly color: boolean
  /** Aborted by the first Ctrl-C or SIGTERM. */
  readonly signal: AbortSignal
  /** Ends the process without stopping the node. */
  readonly force: () => void
}

/** @throws SetupError for settings that contradict each other, before anything is opened. */
export async function serve(flags: ServeFlags, host: ServerHost): Promise<ServerExit> {
  verifyLuaModule()
  const { id, data, listen, peerListen, advertise, peerAdvertise } = flags
  const { http, bootstrap, join, shards, maxBytes, memory, replaceAfter } = flags
  const write = await createLog({
    node: id,
    level: flags.logLevel,
    pretty: flags.logFormat === 'pretty' || (flags.logFormat === 'auto' && host.errIsTerminal),
    color: host.color,
    write: host.err,
  })
  const events = new RecentEvents(id, () => Date.now())
  const log = (event: NodeEvent): void => {
    events.record(event)
    write(event)
  }
  const adminToken = new AdminToken(data, log)
  let httpAddress: string | null = null
  const node = checkedNode({
    name: id,
    dataDirectory: data,
    listen,
    peerListen,
    ...(advertise === undefined ? {} : { advertise }),
    ...(peerAdvertise === undefined ? {} : { peerAdvertise }),
    // Without `--bootstrap`, never form a new cluster. The user may simply have mounted the wrong data directory.
    bootstrap: bootstrap ?? [],
    join: join ?? [],
    ...(flags.labels === undefined ? {} : { labels: flags.labels }),
    ...(shards === undefined ? {} : { shards }),
    ...(maxBytes === undefined ? {} : { maxBytes }),
    memory: memory ?? 'auto',
    allowOrigins: flags.allowOrigin ?? [],
    ...(replaceAfter === undefined ? {} : { replaceAfter }),
    redisNotify: flags.redisNotify ?? '',
    settings: settingsOf(flags),
    ...exposureOf(flags),
    ...(flags.tokens === true ? { tokens: { admin: adminToken.secret } } : {}),
    allowAdmin: flags.allowAdmin === true,
    allowTestAdmin: flags.allowTestAdmin === true,
    httpAddress: () => httpAddress,
    log,
  })
  onRecordSignal(node, log)
  avoidFastApiCalls()
  letHeapGrow()
  enlargeBufferPool()
  limitYoungGeneration()
  if (await isPoolSmall()) log({ code: 'thread_pool_small', set: 'UV_THREADPOOL_SIZE=12' })
  const started = (): void => (flags.tokens === true ? adminToken.write() : undefined)
  const own = { ...processOf(host, flags, log), started }
  const redisServers: RedisServer[] = []
  const reports = { events, redisClients: () => redisServers.flatMap((server) => server.clients()) }
  const ports = [
    ...(http === undefined ? [] : [httpOf(http, flags, log, reports, (address) => (httpAddress = address))]),
    ...(flags.redis === undefined ? [] : [redisOf(flags.redis, false, flags, log, redisServers)]),
    ...(flags.redisCluster === undefined
      ? []
      : [redisOf(flags.redisCluster, true, flags, log, redisServers)]),
  ]
  return runNode(node, own, ports)
}

/** Writes a flight recording of every replica on `kill -USR2 PID`. The file paths are logged. */
function onRecordSignal(node: QuorateNode, log: (event: NodeEvent) => void): void {
  process.on('SIGUSR2', () => {
    node.record().catch((error: unknown) => log({ code: 'flight_recording_failed', reason: String(error) }))
  })
}

/** Defines the operator port. The HTTP server and the metrics library are imported only when it opens. */
const httpOf = (
  address: string,
  flags: ServeFlags,
  log: (event: NodeEvent) => void,
  reports: Pick<OperatorHttpDeps, 'events' | 'redisClients'>,
  opened: (address: string) => void,
): Port => ({
  code: 'http_listening',
  open: async (node) => {
    const { openOperatorHttp } = await import('./operator-port/operator-http.ts')
    const connect = async (token: string | null): Promise<InspectedClient> => {
      const { connectInternalClient } = await import('./internal-client/internal-client.ts')
      return connectInternalClient(node, flags, token, anyCodec)
    }
    const { id: name, allowHost: allowHosts = [], allowOrigin: allowOrigins = [] } = flags
    const { listen, peerListen, advertise = listen, peerAdvertise = peerListen } = flags
    const ownNames = [hostname(), listen, peerListen, advertise, peerAdvertise]
    const credentials = node.credentials?.clients
    const optional = flags.tlsOptional === true
    const tls = credentials === undefined ? null : ({ credentials, between: 'clients', optional } as const)
    const deps = { address, name, node, ownNames, allowHosts, allowOrigins, tls, log }
    const hasRedis = flags.redis !== undefined || flags.redisCluster !== undefined
    const checkRedis = hasRedis ? redisCheckOf(node, flags) : undefined
    const port = await openOperatorHttp({ ...deps, ...reports, connect, checkRedis })
    node.addPort('operator', port.usage)
    opened(port.address)
    return port
  },
})

function redisCheckOf(node: QuorateNode, flags: ServeFlags): OperatorHttpDeps['checkRedis'] {
  const members = (): readonly ClusterMember[] => node.portLink().members()
  const network = createInternalNetwork({
    flags,
    token: () => null,
    nodes: members,
    peerCredentials: node.credentials?.nodes,
  })
  const readiness = new RedisReadiness({ network, timers: createRealTimers(), members })
  return () => readiness.check()
}

/** Defines a Redis port, which is added to `servers` when it opens. Its commands are executed by a client inside this node. */
const redisOf = (
  address: string,
  isCluster: boolean,
  flags: ServeFlags,
  log: (event: NodeEvent) => void,
  servers: RedisServer[],
): Port => ({
  code: 'redis_listening',
  closesFirst: true,
  open: async (node) => {
    const { openRedisPort } = await import('./redis-port/redis-port.ts')
    const server = await openRedisPort({ address, isCluster, dataDirectory: flags.data, flags, node, log })
    servers.push(server)
    return server
  },
})

/** Creates the node. Conflicting settings come from user input, so they are reported as a `SetupError`. */
function checkedNode(options: NodeOptions): QuorateNode {
  try {
    return createNode(options)
  } catch (error) {
    if (error instanceof RangeError) throw new SetupError(error.message)
    throw error
  }
}

function settingsOf(flags: ServeFlags): Partial<NodeSettings> {
  const given = settingNames.flatMap((name) => {
    const value = flags[name]
    return value === undefined ? [] : [[name, value] as const]
  })
  return { ...Object.fromEntries(given), finalizesAlone: false }
}

function processOf(host: ServerHost, flags: ServeFlags, log: (event: NodeEvent) => void): Process {
  return {
    log,
    err: host.err,
    delay: (milliseconds) => sleep(milliseconds, undefined, { ref: false }),
    // Under `quorate dev`, do not wait for replacement replicas, because the other nodes are stopping too.
    stopTimeoutMs: flags.stopOnStdinEnd ? 0 : flags.stopTimeout,
    onStop: (stop, fastStop) => {
      onStopSignals(host.signal, {
        stop,
        fastStop,
        force: host.force,
        // Do not stop on SIGHUP. By convention it makes a service reload its settings, and `nohup` users expect it to be ignored.
        onHangup: () => log({ code: 'hangup_ignored' }),
      })
      if (!flags.stopOnStdinEnd) return
      // `quorate dev` holds the other end of the pipe, so stdin ends when that process dies for any reason.
      const parentEnded = () => stop('parent ended')
      process.stdin.on('end', parentEnded).on('error', parentEnded).resume()
    },
  }
}
