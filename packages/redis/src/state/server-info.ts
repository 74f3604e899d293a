// Information about a Redis port and its node, for the introspection commands that tools send.
import type { CommandSettings, EvictionPolicy, PortReadCounter, ShardMap, TopicKind } from '@quorate/protocol'
import type { PortReply, RespVersion } from '../protocol/reply.ts'
import type { CommandStats } from './command-stats.ts'
import type { SlowLogView } from './slow-log.ts'

/** Statistics for the whole cluster, as far as this node knows them. */
export interface KeyspaceStats {
  readonly keys: number
  /** The total size of all entries. */
  readonly bytes: number
  /** The size of the largest of the databases 16 to 31, or null if this node lacks a shard that may hold one. */
  readonly largestDatabaseBytes: number | null
  /** This counter and the counters below cover only this node, since it started. */
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expiries: number
}

export const emptyStats: KeyspaceStats = {
  keys: 0,
  bytes: 0,
  largestDatabaseBytes: null,
  hits: 0,
  misses: 0,
  evictions: 0,
  expiries: 0,
}

/** A client's address and the details that the client has reported about itself. */
export interface KnownClient {
  readonly id: number
  /** The `host:port` that the client connected from. */
  readonly address: string
  /** When the client connected, in wall-clock ms. */
  readonly since: number
  readonly version: RespVersion
  readonly name: string
  /** The name and the version of the client library, if the library reports them. */
  readonly library: string
  readonly libraryVersion: string
  readonly database: number
  readonly settings: CommandSettings
  /** Ends the wait of a blocking command with this reply. Null unless the client is blocked. */
  readonly unblock: ((reply: PortReply) => void) | null
  /** Closes the client's connection, at once or after the reply to its current command, which must be a barrier. */
  readonly end: (afterReply?: boolean) => void
}

export interface ListedTracking {
  /** The letters for CLIENT LIST. */
  readonly flags: string
  /** The id of the connection that gets the invalidations, or 0. */
  readonly redirect: number
}

/** A client as CLIENT LIST describes it. */
export interface ListedClient extends KnownClient {
  /** Null while tracking is off. */
  readonly tracking: ListedTracking | null
  /** Returns the number of its subscriptions of a kind. */
  readonly count: (kind: TopicKind) => number
  /** The `host:port` that the client connected to. */
  readonly localAddress: string
  /** When the client last sent something, in wall-clock ms. */
  readonly activeAt: number
  /** The name of its last command, such as `get` or `client|list`. */
  readonly command: string
  /** The number of commands that it has queued since MULTI, or -1 outside a transaction. */
  readonly queued: number
  /** The number of keys under WATCH. */
  readonly watchedKeys: number
  /** The bytes of its commands that the port has received but not parsed. */
  readonly inputBytes: number
  /** The bytes of its replies and messages that the kernel has not taken. */
  readonly outputBytes: number
}

/** Selects the clients that match all given filters. Nodes send each other queries as JSON. */
export interface ClientQuery {
  readonly action: 'list' | 'kill' | 'unblock' | 'unblockWithError'
  /** Without duplicates. */
  readonly ids?: readonly string[] | undefined
  readonly address?: string | undefined
  readonly localAddress?: string | undefined
  readonly type?: string | undefined
  /** In seconds. A node below `REDIS_7_4_LEVEL` would ignore this filter, and close younger clients too. */
  readonly ageMin?: number | undefined
  /** The name of a token. Peers ignore it, and get that token's hash beside the query. */
  readonly user?: string | undefined
  /** The id of a client to leave out. */
  readonly except?: number | undefined
  /** The id of the client that asks. If the query kills it, it still gets its reply. */
  readonly caller?: number
}

/** What the clients of one port are doing, and what they have done since it opened or since CONFIG RESETSTAT. */
export interface PortActivity {
  readonly connected: number
  readonly blocked: number
  readonly subscribers: number
  readonly accepted: number
  readonly callsPerSecond: number
  readonly inputBytes: number
  readonly outputBytes: number
}

/** `used_memory` counts either all entries, or the largest of the databases 16 to 31. */
export type MemoryMeasure = 'cluster' | 'database'

export interface ServerInfo {
  /** True if this port serves cluster-mode clients, which send each node only the commands for that node's slots. */
  readonly isCluster: boolean
  readonly port: number
  /** Differs at each start of the node. */
  readonly runId: string
  /** Returns true while the node has reached the leader of no shard for five seconds. */
  readonly isIsolated: () => boolean
  /** Returns true if the cluster has this feature level. */
  readonly hasLevel: (level: number) => boolean
  readonly numbers: () => KeyspaceStats
  /** Executes the query on the clients that the caller's token reaches. Resolves with the line of CLIENT LIST for each affected client. */
  readonly clients: (query: ClientQuery) => Promise<readonly string[]>
  readonly slowLog: SlowLogView
  /** Covers the clients of all tokens. */
  readonly activity: () => PortActivity
  readonly commandStats: Pick<CommandStats, 'calls' | 'errors' | 'used'>
  readonly countReads?: PortReadCounter['countReads'] | undefined
  /** Returns the node's running count for `quorate hot`, or null. A leader counts one key of a merged call, and the port adds the others. */
  readonly hotKeyCounts?:
    | (() => { add(key: Uint8Array): void; accessed(key: Uint8Array, access: 'hit' | 'miss'): void } | null)
    | undefined
  /** Resets the statistics of the port. Returns false if the caller's token may not. */
  readonly resetStats: () => boolean
  readonly writesAllKeys: () => boolean
  /** Returns the number of connections that the port accepts, or Infinity. */
  readonly connectionsMax: () => number
  /** Returns the highest value of `bytes` that it has been given for this measure, on any connection of the port. */
  readonly peakOf: (bytes: number, measure: MemoryMeasure) => number
  /** Returns the eviction policy of one of the stored databases 16 to 31. */
  readonly policyOf: (database: number) => EvictionPolicy
  /** Returns the node's own map, which has the current size limit, or null if there is none yet. */
  readonly shardMap?: () => ShardMap | null
  /** The master names that clients may look up on this port to get a server address, as with Redis Sentinel. */
  readonly masters: readonly string[]
}
