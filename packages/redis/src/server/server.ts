// Listens for Redis clients.
import type { AddressInfo, Server } from 'node:net'
import { type Cache, QuorateError } from '@quorate/client'
import type { ClusterContact, CommandSettings, PortAccess } from '@quorate/protocol'
import { LISTEN_BACKLOG } from '@quorate/runtime'
import { CHECK_MS } from '../cluster/failure-detector.ts'
import { SlotHistory } from '../cluster/slot-history.ts'
import { MovedChannels } from './moved-channels.ts'
import { ClientPool, type Connect } from '../state/client-pool.ts'
import { AcceptBacklog } from './accept-backlog.ts'
import type { ConnectionReport } from './client-report.ts'
import { RespConnection, type ConnectionDeps } from './connection.ts'
import { Failover } from './failover.ts'
import { createListener, type LimitConnections, type ListenerTls } from './listener.ts'
import { PortSettings, type WatchSettings } from './port-settings.ts'
import { PortTokens } from './port-tokens.ts'
import { type TopologyDeps, TopologyCache } from '../cluster/topology.ts'
import { type ClientQuery, type KeyspaceStats, emptyStats, type ServerInfo } from '../state/server-info.ts'
import { PortCounters, SAMPLE_MS } from './port-counters.ts'
import { createSharedState, type SharedState } from './shared-state.ts'
import { PushWriter } from '../pubsub/pushes.ts'
import type { SubscriberDeps } from '../pubsub/subscriber.ts'
import { backgroundInterval, backgroundTimer } from '../state/port-runtime.ts'

export interface RedisServer {
  /** The bound address. If port 0 was requested, it contains the actual port. */
  readonly address: string
  /** Returns the clients that are connected now. */
  clients(): readonly ConnectionReport[]
  /** Closes the server, waiting for the commands in flight. Safe to call more than once. */
  close(): Promise<void>
}

export interface RedisServerOptions
  extends Omit<TopologyDeps, 'isAway'>, Partial<Pick<TopologyDeps, 'isAway'>> {
  readonly host: string
  readonly port: number
  readonly connect: Connect
  readonly openMessages: SubscriberDeps['openMessages']
  /** Opens a flow in the fair queue for a connection from the given address. */
  readonly openShare: ConnectionDeps['openShare']
  /** Opens a connection's account of work at the node. By default, no work is recorded. */
  readonly openMeter?: ConnectionDeps['openMeter']
  readonly tooSlow?: SubscriberDeps['tooSlow']
  /** Returns false while clients need a token. By default, no token is required. */
  readonly allowsAnonymous?: () => boolean
  /** By default, only `connect` checks a token, and no refusal is logged. */
  readonly access?: PortAccess
  /** Returns true if the token may read every key, and so the slow commands of other tokens. By default, none may. */
  readonly readsAllKeys?: (token: string | null) => boolean
  /** Returns the prefixes of the keys that the token may read, for client tracking. By default, every token may read all keys. */
  readonly readablePrefixes?: ConnectionDeps['readablePrefixes']
  /** Returns true if the token may change the statistics and the settings that all tokens share. By default, every token may. */
  readonly mayResetStats?: (token: string | null) => boolean
  /** By default, the settings keep their defaults. */
  readonly watchSettings?: WatchSettings
  /** Returns the address of a node for clients that are not in cluster mode. Default: `endpointOf`. */
  readonly plainEndpointOf?: TopologyDeps['endpointOf']
  /**
   * If true, the port is a node of a Redis Cluster, whose clients send it only the commands for its slots. Default false: it is one Redis.
   */
  readonly isCluster?: boolean
  /** Returns the limit that `bound` has set, for INFO and CONFIG GET. Default: none. */
  readonly connectionsMax?: () => number
  readonly numbers?: () => KeyspaceStats
  /** The master names that clients may look up to find a server, as with Redis Sentinel. Default: none. */
  readonly masters?: readonly string[]
  /** By default, the node always reaches a leader, and has no peers. */
  readonly contact?: ClusterContact
  readonly hotKeyCounts?: ServerInfo['hotKeyCounts']
  /** Adds reads to the node's hit rate, and so to `numbers`. */
  readonly countReads?: ServerInfo['countReads']
  /** Called when the node has reached no leader for five seconds, and when it reaches one again. */
  readonly isolationChanged?: (isIsolated: boolean) => void
  /** Called when the cluster's settings make the plain port refuse all commands, and when they let it serve again. */
  readonly gateChanged?: (isClosed: boolean) => void
  /** Give the same state to all ports of a node. It also holds their clock, timers and randomness. */
  readonly shared?: SharedState
  /** The wall clock, which must agree with that of `shared`, the default. */
  readonly now?: () => number
  /** Enables TLS on this port. */
  readonly tls?: ListenerTls
  readonly bound?: LimitConnections
  /** Called with the command's name whenever a client sends an unsupported command. */
  readonly missing?: (command: string) => void
  readonly evicted?: ConnectionDeps['evicted']
  readonly exceeded?: ConnectionDeps['exceeded']
  /** Called with internal errors of the Redis server. */
  readonly failed: (error: unknown) => void
}

const reportersOf = (
  options: RedisServerOptions,
): Pick<ConnectionDeps, 'tooSlow' | 'missing' | 'evicted' | 'exceeded' | 'failed'> => ({
  tooSlow: options.tooSlow ?? (() => undefined),
  missing: options.missing ?? (() => undefined),
  evicted: options.evicted ?? (() => undefined),
  exceeded: options.exceeded ?? (() => undefined),
  failed: options.failed,
})

/** Starts the server. Rejects with the network error if listening fails. */
export async function openRedisServer(options: RedisServerOptions): Promise<RedisServer> {
  const { tls = null, allowsAnonymous = () => true, isCluster = false } = options
  const { numbers = () => emptyStats, masters = [] } = options
  const { shared = createSharedState() } = options
  const connections = new Set<RespConnection>()
  const { failover, movedChannels, check, ...topologies } = followCluster(options, connections, shared)
  const counters = new PortCounters(numbers)
  const { clientDirectory, runtime, runId } = shared
  const { clock, timers } = runtime
  clientDirectory.addPort(connections)
  const { policyOf, ...followed } = followPlan(options, connections, shared)
  const deps = {
    ...followed,
    allowsAnonymous,
    ...topologies,
    serverInfoFor: (token: string | null): ServerInfo => ({
      ...statisticsFor(token, counters, shared, options),
      isCluster,
      runId,
      isIsolated: () => failover.isIsolated,
      masters,
      hotKeyCounts: options.hotKeyCounts,
      countReads: options.countReads,
      port: (server.address() as AddressInfo).port,
      ...limitsOf(options),
      policyOf,
      // A cluster client asks every node, and would see each connection several times.
      clients: (query: ClientQuery) =>
        isCluster
          ? clientDirectory.queryPort(query, token, connections)
          : clientDirectory.queryCluster(query, token),
    }),
    commandStats: counters.commands,
    ...shared,
    now: options.now ?? shared.now,
    pushWriter: new PushWriter(runtime),
    openMessages: options.openMessages,
    openShare: options.openShare,
    openMeter: options.openMeter,
    readablePrefixes: options.readablePrefixes,
    ...reportersOf(options),
  }
  const backlog = new AcceptBacklog(timers)
  const { server, close } = createListener(runtime, tls, options.bound, (socket) => {
    const connection = new RespConnection(socket, clientDirectory.nextId(), deps)
    if (backlog.stall !== null) connection.processStalled(backlog.stall)
    counters.add(connection, socket)
    connections.add(connection)
    void connection.ended.then(() => connections.delete(connection))
  })
  const address = await listen(server.on('connection', backlog.accepted), options)
  const unwatchStalls = watchStalls(options, shared, connections, backlog)
  const sampler = backgroundInterval(timers, SAMPLE_MS, () => counters.sample(clock.monotonicMs()))
  const checker = backgroundInterval(timers, CHECK_MS, check)
  return {
    address,
    clients: () => [...connections].map(({ report }) => report),
    close: async () => {
      sampler.cancel()
      checker.cancel()
      movedChannels.close()
      const closed = new Promise<void>((resolve) => void server.close(() => resolve()))
      close()
      await Promise.all([...connections].map((connection) => connection.stop()))
      await closed
      unwatchStalls()
      await deps.clientPool.close()
    },
  }
}

const alone: ClusterContact = {
  reachesLeader: () => true,
  hasLevel: () => true,
  members: () => [],
  shardMap: () => null,
  clockAheadMs: () => 0,
}

const limitsOf = ({
  connectionsMax = () => Infinity,
  contact = alone,
}: RedisServerOptions): Pick<ServerInfo, 'connectionsMax' | 'hasLevel' | 'shardMap'> => ({
  connectionsMax,
  hasLevel: (level) => contact.hasLevel(level),
  shardMap: () => contact.shardMap(),
})

/** Tells the connections of each stall of the process, until the returned function is called. */
function watchStalls(
  { contact = alone }: RedisServerOptions,
  { stalls, runtime }: SharedState,
  connections: ReadonlySet<RespConnection>,
  backlog: AcceptBacklog,
): () => void {
  const unwatch = stalls.watch(
    () => contact.members().length > 1,
    (kind) => {
      backlog.stalled(kind)
      for (const connection of connections) connection.processStalled(kind)
    },
  )
  const checker = backgroundInterval(runtime.timers, CHECK_MS, () => stalls.check())
  return () => {
    checker.cancel()
    unwatch()
  }
}

/** Follows which nodes this node reaches, and tells clients so. The caller runs `check` every `CHECK_MS`. */
function followCluster(
  options: RedisServerOptions,
  connections: ReadonlySet<RespConnection>,
  { scripts, shardedSubscriptions, now: sharedNow }: SharedState,
): Pick<ConnectionDeps, 'topologyOf' | 'plainTopologyOf' | 'slotHistory'> & {
  readonly failover: Failover
  readonly movedChannels: MovedChannels
  readonly check: () => void
} {
  const { ownAddress, endpointOf, plainEndpointOf = endpointOf, isAway = () => false } = options
  const { contact = alone, masters = [], isolationChanged = () => undefined, now = sharedNow } = options
  const failover = new Failover({
    contact,
    connections,
    masters,
    endpointOf: plainEndpointOf,
    isolationChanged,
  })
  const topologies = new TopologyCache({ ownAddress, endpointOf, isAway })
  const plainTopologies = new TopologyCache({ ownAddress, endpointOf: plainEndpointOf, isAway })
  const slotHistory = new SlotHistory()
  const movedChannels = new MovedChannels(slotHistory, connections, shardedSubscriptions)
  const check = (): void => {
    failover.check()
    const map = contact.shardMap()
    if (map === null) return
    void scripts.catchUp(contact.members())
    const hasSubscribers = [...connections].some(({ subscriber }) => subscriber.count('sharded') > 0)
    if (options.isCluster !== true && !hasSubscribers) return
    slotHistory.observe(topologies.of(map), now())
    movedChannels.check(now()).catch(options.failed)
  }
  return {
    failover,
    movedChannels,
    check,
    slotHistory,
    // The pooled clients hear of a change at different times. The node's own map gives all connections and the history one order of maps.
    topologyOf: (cache: Cache) => topologies.of(contact.shardMap() ?? cache.shardMap()),
    plainTopologyOf: (cache: Cache) => plainTopologies.of(cache.shardMap()),
  }
}

function statisticsFor(
  token: string | null,
  counters: PortCounters,
  { slowLog }: SharedState,
  { mayResetStats = () => true, readsAllKeys = () => false }: RedisServerOptions,
): Pick<
  ServerInfo,
  'activity' | 'commandStats' | 'numbers' | 'peakOf' | 'resetStats' | 'slowLog' | 'writesAllKeys'
> {
  return {
    activity: () => counters.activity,
    commandStats: counters.commands,
    numbers: () => counters.numbers,
    peakOf: (bytes, measure) => counters.peakOf(bytes, measure),
    slowLog: slowLog.viewFor(
      token,
      () => readsAllKeys(token),
      () => mayResetStats(token),
    ),
    writesAllKeys: () => mayResetStats(token),
    resetStats: () => {
      const isAllowed = mayResetStats(token)
      if (isAllowed) counters.reset()
      return isAllowed
    },
  }
}

/** Follows the cluster's settings and tokens. Every command waits for its pooled client, so none runs before the settings are known. */
function followPlan(
  {
    access,
    connect,
    watchSettings: watch,
    isCluster = false,
    gateChanged = () => undefined,
  }: RedisServerOptions,
  connections: ReadonlySet<RespConnection>,
  { clientDirectory, runtime: { timers } }: SharedState,
): Pick<ConnectionDeps, 'access' | 'after' | 'clientPool' | 'refusal' | 'settings'> &
  Pick<ServerInfo, 'policyOf'> {
  const after = (ms: number, run: () => void): void => void backgroundTimer(timers, ms, run)
  const changed = (settings: CommandSettings): void => {
    for (const { client } of connections) client.settings = settings
  }
  const settings = new PortSettings({ isCluster, watch, changed, gateChanged, after })
  const tokens: PortTokens = new PortTokens({
    access,
    after,
    changed: () => {
      for (const connection of connections) connection.closeIfRevoked()
      clientPool.closeRevoked((token) => tokens.isRefused(token))
    },
  })
  const clientPool = new ClientPool(timers, async (token) => {
    if (token !== null) await tokens.whenKnown(token)
    const cache = await connect(token)
    if (!(await settings.whenKnown())) {
      await cache.close()
      throw new QuorateError('TIMEOUT', 'not-done', "this node has not received the cluster's settings")
    }
    clientDirectory.completeEarlyIds()
    return cache
  })
  return {
    access,
    after,
    clientPool,
    settings: () => settings.current,
    refusal: () => settings.refusal,
    policyOf: (database) => settings.policyOf(database),
  }
}

/** Resolves with the bound address. */
async function listen(server: Server, { host, port, failed }: RedisServerOptions): Promise<string> {
  await new Promise<void>((resolve, reject) => {
    // Without `exclusive`, the nodes in the workers of `node:cluster` would share one port.
    server.once('error', reject).listen({ port, host, backlog: LISTEN_BACKLOG, exclusive: true }, resolve)
  })
  // Without this listener, a failure to accept a connection would crash the process.
  server.on('error', failed)
  const at = server.address() as AddressInfo
  return `${at.family === 'IPv6' ? `[${at.address}]` : at.address}:${at.port}`
}
