// The port for Redis clients. It uses TLS whenever the node's other ports do.
import path from 'node:path'
import type { NodeEvent, NodeMeasures, QuorateNode } from '@quorate/node'
import { limits, META_GROUP, STANDALONE_COMMAND } from '@quorate/protocol'
import {
  createSharedState,
  guardScriptMemory,
  type KeyspaceStats,
  openRedisServer,
  redisCodec,
  type RedisServer,
  type RedisServerOptions,
  type SharedState,
} from '@quorate/redis'
import { createRealProcessMemory, hasRoomInContainer, messageOf, openSockets } from '@quorate/runtime'
import { onceForEach } from '@quorate/transport'
import { CLOCK_CHECK_MS, CorrectedClock } from './corrected-clock.ts'
import { connectInternalClient } from '../internal-client/internal-client.ts'
import { LedRemovals } from './led-removals.ts'
import type { NetworkFlags } from '../internal-client/internal-network.ts'
import type { ServeFlags } from '../flags.ts'

export interface RedisPortDeps {
  /** The address to listen on, as `host:port`. */
  readonly address: string
  /** True if this is the --redis-cluster port. */
  readonly isCluster?: boolean
  /** The node's data directory. Without it, loaded scripts are only in memory. */
  readonly dataDirectory?: string
  readonly flags: NetworkFlags &
    Partial<Pick<ServeFlags, 'id' | `redis${'Cluster' | 'Advertise' | 'Sentinel'}`>>
  readonly node: Pick<
    QuorateNode,
    | 'addPort'
    | 'admits'
    | 'clientAddress'
    | 'credentials'
    | 'hotKeyCounts'
    | 'largeProgramBytes'
    | 'limitExceeded'
    | 'measures'
    | 'meters'
    | 'openMessages'
    | 'openShare'
    | 'portLink'
    | 'readablePrefixes'
    | 'turnBudget'
    | 'watchRedisSettings'
  >
  readonly log: (event: NodeEvent) => void
}

type AddressResolver = RedisServerOptions['endpointOf']

/** The maximum number of concurrent connections, the same as in Redis. The open file limit may reduce it. */
const CONNECTIONS_MAX = 10_000

const sharedStates = new WeakMap<RedisPortDeps['node'], SharedState>()

export async function openRedisPort(deps: RedisPortDeps): Promise<RedisServer> {
  const clock = new CorrectedClock({ wallMs: Date.now, monotonicMs: () => performance.now() })
  const server = await openServer(deps, clock.now)
  const link = deps.node.portLink()
  const checker = setInterval(() => clock.check(link.clockAheadMs()), CLOCK_CHECK_MS).unref()
  const close = (): Promise<void> => {
    clearInterval(checker)
    return server.close()
  }
  return { ...server, close }
}

function openServer(deps: RedisPortDeps, now: () => number): Promise<RedisServer> {
  const { address, isCluster = false, flags, node, log } = deps
  const { clientAddress } = node
  const { redisCluster, redisAdvertise = [], redisSentinel: masters = [] } = flags
  const advertised = new Map(redisAdvertise.map((one) => [one.name, parseHostPort(one.address)]))
  /** Derives another node's Redis address by assuming that all nodes have the same offset between client port and Redis port. */
  const atSamePortOffset = (own: string): AddressResolver => {
    const distance = parseHostPort(own).port - parseHostPort(clientAddress).port
    return (other) => {
      const { host, port } = parseHostPort(other.clientAddress)
      return { host, port: port + distance }
    }
  }
  const toPort = atSamePortOffset(address)
  const addressOfNode: AddressResolver = (other) => advertised.get(other.name) ?? toPort(other)
  const missing = onceForEach((command) => log({ code: 'redis_command_missing', command }))
  const tls = tlsOf(deps)
  const memory = createRealProcessMemory()
  guardScriptMemory((bytes) => hasRoomInContainer(memory, bytes))
  const shared = sharedStates.get(node) ?? sharedStateOf(deps, now)
  sharedStates.set(node, shared)
  const ledRemovals = isCluster ? new LedRemovals() : undefined
  return openRedisServer({
    shared,
    now,
    ...parseHostPort(address),
    ownAddress: clientAddress,
    endpointOf: addressOfNode,
    ...(redisCluster !== undefined && !isCluster && { plainEndpointOf: toPort }),
    isCluster,
    masters,
    connectionsMax: () => Math.min(CONNECTIONS_MAX, openSockets.max),
    numbers: () => estimateClusterStats(node.measures(), ledRemovals),
    countReads: node.portLink().countReads,
    isAway: createPeerDownCheck(node),
    hotKeyCounts: () => node.hotKeyCounts(),
    contact: node.portLink(),
    access: node.portLink(),
    isolationChanged: (isIsolated) =>
      log({ code: isIsolated ? 'redis_isolated' : 'redis_isolation_ended', address }),
    gateChanged: (isClosed) =>
      log(
        isClosed
          ? { code: 'redis_closed', address, hint: `run: ${STANDALONE_COMMAND}` }
          : { code: 'redis_opened', address },
      ),
    ...(tls !== undefined && { tls }),
    bound: limitConnections(deps),
    watchSettings: (listener) => node.watchRedisSettings(listener),
    readsAllKeys: (token) => node.admits(token ?? undefined, 'read'),
    readablePrefixes: (token) => node.readablePrefixes(token ?? undefined),
    mayResetStats: (token) => node.admits(token ?? undefined, 'write'),
    allowsAnonymous: () => node.admits(undefined),
    connect: (token) => connectInternalClient(node, flags, token, redisCodec),
    openMessages: (token, listener) => node.openMessages(token, listener),
    openShare: (from, resume) => node.openShare(from, resume),
    openMeter: node.meters.open,
    tooSlow: (from) => log({ code: 'redis_subscriber_slow', from }),
    evicted: (from, bytes, bytesMax) => log({ code: 'redis_client_evicted', from, bytes, bytesMax }),
    missing,
    exceeded: (where, error) => node.limitExceeded(where, error),
    failed: (error) => log({ code: 'redis_door_fault', reason: messageOf(error) }),
  })
}

function limitConnections({
  address,
  isCluster,
  node,
  log,
}: RedisPortDeps): NonNullable<RedisServerOptions['bound']> {
  const full = (): void =>
    log({ code: 'connections_full', address, connectionsMax: Math.min(CONNECTIONS_MAX, openSockets.max) })
  return (server, refuse) => {
    const usage = openSockets.limit(server, { connectionsMax: CONNECTIONS_MAX, full, refuse })
    node.addPort(isCluster === true ? 'redis-cluster' : 'redis', usage)
  }
}

function tlsOf({ flags, node, log }: RedisPortDeps): RedisServerOptions['tls'] {
  const { id, redisAdvertise = [], tlsOptional: isOptional = false } = flags
  const credentials = node.credentials?.clients
  if (credentials === undefined) return undefined
  for (const { name, address } of redisAdvertise) if (name === id) credentials.keepHostOf(() => address)
  const refused = onceForEach((text) =>
    log({ code: 'handshake_refused', between: 'clients', ...JSON.parse(text) }),
  )
  return {
    credentials: () => credentials.context,
    isOptional,
    failed: (from, reason) => refused(JSON.stringify({ from, reason })),
  }
}

function sharedStateOf({ node, dataDirectory }: RedisPortDeps, now: () => number): SharedState {
  const hasSpace = (): boolean => node.measures()?.lowOnSpace !== true
  return createSharedState(node.largeProgramBytes, {
    link: node.portLink(),
    cluster: node.portLink(),
    turnBudget: node.turnBudget,
    now,
    scriptFiles:
      dataDirectory === undefined ? undefined : { directory: path.join(dataDirectory, 'scripts'), hasSpace },
  })
}

type Counter =
  | 'keys'
  | 'bytes'
  | 'slots'
  | 'hits'
  | 'misses'
  | `internal${'Hits' | 'Misses'}`
  | 'evictions'
  | 'expiries'

/** Extrapolates cluster-wide statistics from this node's shards, because all shards are roughly the same size. */
export function estimateClusterStats(
  measures: NodeMeasures | null,
  ledRemovals?: LedRemovals,
): KeyspaceStats {
  const shards = (measures?.shards ?? []).filter(({ group }) => group !== META_GROUP)
  const sum = (name: Counter): number => shards.reduce((all, shard) => all + shard[name], 0)
  const { redisHits = 0, redisMisses = 0 } = measures?.clients ?? {}
  const fraction = sum('slots') / limits.slots
  const extrapolate = (count: number): number => (fraction === 0 ? 0 : Math.round(count / fraction))
  return {
    keys: extrapolate(sum('keys')),
    bytes: extrapolate(sum('bytes')),
    largestDatabaseBytes:
      fraction < 1 ? null : Math.max(0, ...(measures?.databases ?? []).map(({ bytes }) => bytes)),
    // The clients' corrections are left out, because they may reach any node, and would let these counters fall.
    hits: sum('hits') - sum('internalHits') + redisHits,
    misses: sum('misses') - sum('internalMisses') + redisMisses,
    ...(ledRemovals?.update(shards) ?? { evictions: sum('evictions'), expiries: sum('expiries') }),
  }
}

/** A peer that has been silent for this long is considered unavailable to clients too. Other nodes have taken over its shards by then. */
const PEER_DOWN_MS = 1_000
/** How long the set of silent peers is cached. Without the cache, every reply would iterate over all shards. */
const REFRESH_INTERVAL_MS = 100

/** Returns a function that checks whether the named peer has recently been silent. */
function createPeerDownCheck(node: Pick<QuorateNode, 'measures'>): (name: string) => boolean {
  /** When peers first became known. A peer that has never made contact is considered silent since this time. */
  let startedAt = Infinity
  let refreshedAt = -Infinity
  let silent = new Set<string>()
  return (name) => {
    const now = performance.now()
    if (now - refreshedAt >= REFRESH_INTERVAL_MS) {
      refreshedAt = now
      const peers = node.measures()?.peers ?? []
      if (peers.length > 0) startedAt = Math.min(startedAt, now)
      const isActive = (heardMsAgo: number | null): boolean => (heardMsAgo ?? now - startedAt) < PEER_DOWN_MS
      // A node that rejoined with an empty data directory is listed twice for a while, so its name is up if either entry is active.
      const present = new Set(peers.filter(({ heardMsAgo }) => isActive(heardMsAgo)).map((peer) => peer.name))
      silent = new Set(peers.map((peer) => peer.name).filter((one) => !present.has(one)))
    }
    return silent.has(name)
  }
}

function parseHostPort(address: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(`tcp://${address}`)
  return { host: hostname.replaceAll(/^\[|\]$/g, ''), port: Number(port) }
}
