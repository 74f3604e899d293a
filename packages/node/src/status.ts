// A node's reports about itself: its status document and its readiness.
import type { ClientGroup, HealthCheck, RedisSettings, SlotSize } from '@quorate/protocol'
import type { PortUsage } from '@quorate/runtime'
import type { ShardCounts } from '@quorate/state-machine'
import type { Durations } from '@quorate/storage'

/** The document of `quorate status -o json`, one per node. Fields are only added, so a node of an older version omits newer ones. */
export interface NodeStatus {
  /** The node's name. */
  readonly id: string
  /** The release and its commit, for example `0.13.0-dev+1a2b3c4`. */
  readonly version: string
  /** The feature bits that the node announces to clients. */
  readonly features: number
  /** The cluster's feature level, and the highest level that this node supports. */
  readonly level: {
    readonly cluster: number
    readonly supported: number
    /** The time until this node lets the cluster finalize its upgrade. Absent if there is nothing to finalize, or the upgrade is held. */
    readonly finalizesInMs?: number
    /** Present if an operator or the option `holdUpgrade` keeps the cluster from finalizing by itself. */
    readonly isHeld?: true
  }
  /** Identity of the data directory. */
  readonly dirId: string
  /** How many times the node has started. */
  readonly boot: number
  /** Time since the node last started. */
  readonly uptimeMs: number
  /** Null while the node is `blank`. */
  readonly clusterId: string | null
  /** Process id. */
  readonly pid: number
  /** The Linux boot id. Nodes with the same id run on the same kernel, even if they are in containers. */
  readonly machineBoot?: string
  /** The address that clients dial. */
  readonly clientAddress: string
  /** The address that other nodes dial. */
  readonly peerAddress: string
  /** The operator port's bind address, possibly `0.0.0.0`; null if the port is off. */
  readonly httpAddress: string | null
  /** The shards with traffic in the second after a client's earlier status request. Absent without such a request in the last ten seconds. */
  readonly traffic?: readonly ShardTraffic[]
  /** `blank` until the node belongs to a cluster, then `recovering`, `serving` or `halted`. */
  readonly state: 'blank' | 'recovering' | 'serving' | 'halted'
  /** Version of the shard map on this node. */
  readonly mapEpoch: number
  /** The cluster's size limit; 0 is no limit. */
  readonly maxBytes: number
  /** The settings of the Redis port, as this node knows them. Absent while they are the defaults. */
  readonly redis?: RedisSettings
  /** The names of the cluster's drained nodes, as this node knows them. Absent if there are none. */
  readonly drainedNodes?: readonly string[]
  /** True while the disk has less than its reserve free, so that the node accepts no writes as a leader. */
  readonly lowOnSpace: boolean
  /** The file system of the data directory. Absent if it cannot be queried. */
  readonly disk?: {
    readonly freeBytes: number
    /** With fewer free bytes, `lowOnSpace` is true. */
    readonly reserveBytes: number
    /**
     * The bytes of the data directory, which add up to its `du`. Measured every 5 seconds, or less often above 500 files. Absent before the
     * first measurement.
     */
    readonly used?: {
      /** The write-ahead log, with its preallocated segments. */
      readonly log: number
      /** LevelDB: keys and small values, and their old versions until a compaction. */
      readonly tables: number
      /** Live values in value files. */
      readonly values: number
      /** Overwritten and deleted values in value files; an estimate. */
      readonly garbage: number
      /** The ballast, flight recordings, scripts and small files. */
      readonly other: number
    }
  }
  /** The write-ahead log, counted since the process started. */
  readonly log: {
    readonly batches: number
    readonly syncs: number
    readonly bytesWritten: number
    /** Mean duration of a write with its sync in the last minute; null without writes. */
    readonly meanWriteMs: number | null
    /** The fraction of its 2^32 segment numbers that the data directory has ever used. */
    readonly lifetimeUsed: number
  }
  /** In bytes. */
  readonly memory: MemoryStatus
  /** Total busy time of the event loop. If it grows by nearly 1,000 ms per second, the node is saturated. */
  readonly busyMs?: number
  /** The last time in ten minutes that clients kept a thread 80 % busy for three seconds. Absent if they have not. */
  readonly saturation?: Saturation
  /** The last time in ten minutes that this node, or most nodes, kept stalling. Absent if there was none. */
  readonly starvation?: {
    /** The longest stall. */
    readonly stallMs: number
    /** The longest stall of this node; 0 if only other nodes kept stalling. */
    readonly ownStallMs: number
    /** How long it has lasted. */
    readonly forMs: number
    /** Time since it ended; about 0 while it lasts. */
    readonly lastMsAgo: number
  }
  /** The clients of both ports with the most recent work. At most 16, the busiest first. */
  readonly busiestClients: readonly ClientGroup[]
  /** The near caches of the node's clients. */
  readonly near: NearStatus
  /** The connections of each port, and their limit. */
  readonly ports?: readonly PortStatus[]
  /** Clients throttled by fair queuing in the last ten minutes. At most 16, the most recent last. */
  readonly heldClients: readonly HeldClient[]
  /** The limits that commands at this node's Redis ports have exceeded since it started. */
  readonly exceededLimits: readonly ExceededLimit[]
  /** How far the clock is ahead of a majority of the nodes; negative if it lags, null without a majority. */
  readonly clockAheadMs: number | null
  /** Only with TLS. */
  readonly certificates?: readonly CertificateReport[]
  /** Totals since the process started, except `connections`. */
  readonly clients: {
    readonly connections: number
    /** Keys read. */
    readonly reads: number
    /** Commands executed. */
    readonly writes: number
    /** Counted hits that clients took back: reads of their own, and reads that gave the application no value. */
    readonly falseHits: number
    /** Counted misses that clients took back: reads of their own. */
    readonly falseMisses: number
    /** Misses that clients reported and no shard has counted, as for an invalidated value. */
    readonly unseenMisses: number
    /** Hits of the Redis ports that no shard has counted: merged `GET`s of one key. */
    readonly redisHits?: number
    /** Misses of the Redis ports that no shard has counted: merged `GET`s of one key, and `GET`s of a fill lease. */
    readonly redisMisses?: number
    /** Time from a request's arrival to its reply; `scan` is measured per page. */
    readonly durations: RequestDurations & { readonly boundsMs: readonly number[] }
  }
  /**
   * Time since a client other than the one that asks has read, written or published here, on any port; null if none has. Only in a status
   * that a client asks for.
   */
  readonly othersCalledMsAgo?: number | null
  /** Only for callers with the right `admin`. */
  readonly tokens?: {
    /** Whether this node refuses clients without a token. Absent if the node's release does not report it. */
    readonly required?: boolean
    /** How long this node has been recording token use. */
    readonly knownMs: number
    readonly used: readonly { readonly name: string; readonly usedMsAgo: number }[]
  }
  /** The nodes that this node knows. */
  readonly nodes: readonly {
    readonly name: string
    readonly dirId: string
    readonly clientAddress: string
    readonly peerAddress: string
    readonly heardMsAgo: number | null
    /** The shortest round trip to that node in the last 10 to 20 s. Absent if there was none, or if this node was saturated. */
    readonly roundTripMs?: number
    /** How often the link to that node has come back after a loss or 0.6 s of silence, without a restart. Absent if it has not. */
    readonly interruptions?: RecentCount
  }[]
  /** One item for each replica on this node. */
  readonly shards: readonly ShardStatus[]
  /** How many items were dropped to fit the status into one frame. */
  readonly omitted?: { readonly nodes: number; readonly shards: number }
  /** Ongoing replica moves. */
  readonly changes: readonly ChangeStatus[]
  /** Ongoing slot moves. */
  readonly slotMoves?: readonly SlotMoveStatus[]
}

/** A connected client. */
export interface ClientReport {
  /** The client's remote address. */
  readonly address: string
  /** Name of the token; null without one. */
  readonly token: string | null
  /** Age of the connection. */
  readonly connectedMsAgo: number
  /** Requests (for Redis, commands) in flight. One request may carry many operations. */
  readonly underWay: number
  /** Requests that were answered or refused. */
  readonly done: number
  /** How long fair queuing has throttled the client. */
  readonly heldMs: number
  /** Keys read, commands executed and scan pages; for Redis, commands. */
  readonly operations: number
  /** The work of about the last five seconds, without waiting. 1,000 would fill a thread. */
  readonly workMsPerSecond: number
  /** Replies and messages that wait in the node, because the client has not read the earlier ones. */
  readonly unreadBytes: number
  /** The name from `CLIENT SETNAME`; null without one. */
  readonly name: string | null
  /** If the connection serves the Redis or operator port of a node, the name of that node; otherwise null. */
  readonly link: string | null
}

/** A time in which clients' work filled a thread. */
export interface Saturation {
  /** `main` serves all requests, and `worker` runs large calls. */
  readonly thread: 'main' | 'worker'
  /** How long it has lasted. */
  readonly forMs: number
  /** Time since the thread was last seen full. It is sampled once a second. */
  readonly lastMsAgo: number
}

/** A client that was throttled for one second within a two-second window. */
export interface HeldClient {
  /** The client's remote address, `host:port`. */
  readonly address: string
  /** `quorate` or `redis`. */
  readonly protocol: 'quorate' | 'redis'
  /** The token's name; null without a token, or if the viewer lacks the `admin` right. */
  readonly token: string | null
  /** If the connection serves the Redis or operator port of a node, the name of that node. */
  readonly link?: string
  /** Time spent throttled, excluding short bursts. */
  readonly heldMs: number
  /** Time since it was last throttled. */
  readonly lastMsAgo: number
}

/** A limit of Redis commands that has been exceeded. */
export interface ExceededLimit {
  /** The name that ends the error, such as `keys`. */
  readonly limit: string
  /** How many commands have failed. */
  readonly count: number
  /** The name of the last such command. */
  readonly command: string
  /** The database that its connection had selected. */
  readonly database: number
  /** Time since it failed. */
  readonly lastMsAgo: number
}

/** Near cache statistics of a node's clients, since the node started. */
export interface NearStatus {
  /** Reads that clients served from their near caches, as reported to this node. */
  readonly reads: number
  /** How often this node allowed a client to cache a key. */
  readonly grants: number
  /** Invalidations sent to clients, each for one key or all keys of a shard. */
  readonly recalls: number
  /** Near cache holders: one per connection and shard that this node leads. */
  readonly holders: number
  /** How long answers waited for invalidations. `counts` has one bucket per item of `boundsMs`, and one for longer waits. */
  readonly waits: Durations & { readonly boundsMs: readonly number[] }
  /** Clients that delayed answers by 100 ms or more in the last ten minutes. At most 16, the most recent last. */
  readonly delays: readonly NearDelay[]
}

/** A client whose near cache delayed answers to other clients. */
export interface NearDelay {
  /** The client's remote address, `host:port`. */
  readonly address: string
  /** The token's name; null without a token, or if the viewer lacks the `admin` right. */
  readonly token: string | null
  /** Invalidations that delayed answers by 100 ms or more. */
  readonly recalls: number
  /** The longest delay, in ms. */
  readonly longestMs: number
  /** Time since the last delay ended, in ms. */
  readonly lastMsAgo: number
}

/** The busiest and the largest keys of the shards that a node leads. */
export interface HotReport {
  /** Length of the measurement. */
  readonly seconds: number
  /** The shards that the node leads. It counts their keys, and the commands that its Redis ports merge. */
  readonly shards: readonly number[]
  /** Key reads and writes by clients, excluding stale reads at other nodes. */
  readonly operations: number
  /** Up to 20 keys. A count is never too high, but may be too low by up to 0.1 % of the total `operations`. */
  readonly busiestKeys: readonly { readonly key: Uint8Array; readonly operations: number }[]
  /** Up to 20, as for `busiestKeys`. */
  readonly busiestPrefixes: readonly { readonly prefix: Uint8Array; readonly operations: number }[]
  /**
   * The reads, misses and writes of the busiest prefixes and of the 20 with the most misses, which come first. `reads` includes `misses`.
   * An entry that a tag has invalidated counts as a hit here, and the hits of near caches are not seen.
   */
  readonly accesses: readonly {
    readonly prefix: Uint8Array
    readonly reads: number
    readonly misses: number
    readonly writes: number
  }[]
  /** Total entries in `shards`, and at least `entriesSeen`. A Redis collection is one entry, which makes this an estimate if the sample is partial. */
  readonly entries: number
  /** How many entries were sampled to find the largest. Up to about 15,000 are sampled per second. */
  readonly entriesSeen: number
  /** The largest sampled entries. `bytes` is key plus value plus 64. */
  readonly largestKeys: readonly { readonly key: Uint8Array; readonly bytes: number }[]
  /** `bytes` is estimated from the sample. Do not rely on it if its `standardError`, in bytes, is more than a tenth of it. */
  readonly largestPrefixes: readonly {
    readonly prefix: Uint8Array
    readonly bytes: number
    readonly standardError: number
  }[]
  /**
   * The bytes that no estimate includes, or 0 if they are less than a tenth of the shards. These are usually entries of a large slot that
   * are only on disk. Any prefix may be larger by this much.
   */
  readonly unsampledBytes: number
}

export interface MemoryStatus {
  /** Container memory limit, or null if none. */
  readonly limitBytes: number | null
  /** Memory of the process without file pages; null if unknown. */
  readonly usedBytes: number | null
  /** Cached entries that are also on disk. */
  readonly entryBytes: number
  readonly entryBytesMax: number
  /** Changed entries that wait for a checkpoint. */
  readonly changedBytes: number
}

export interface CertificateReport {
  /** `nodes` or `clients`. */
  readonly between: string
  readonly daysLeft: number
  readonly authorityDaysLeft?: number
  /** Reasons why others will reject the certificate. */
  readonly objections: readonly string[]
}

/** An ongoing slot move between two shards. */
export interface SlotMoveStatus {
  /** Id of the move. */
  readonly move: number
  /** The source shard. */
  readonly from: number
  /** The target shard. */
  readonly to: number
  /** Slots still to move; 0 while the source shard deletes the moved entries. */
  readonly left: number
  /** True if the remaining slots stay in the source shard. */
  readonly back: boolean
}

export interface ChangeStatus {
  readonly group: number
  readonly id: number
  /** The nodes that will host the shard. */
  readonly target: readonly string[]
  /** True if the move is being undone. */
  readonly cancelled: boolean
  /** If this node leads the shard: `claiming`, `configuring`, `committing`, `catching up`, `handing over` or `settling`. */
  readonly step: string | null
}

/** One replica in a {@link NodeStatus}. */
export interface ShardStatus extends Readonly<ShardCounts> {
  /** Number of the shard; 0 is the meta group. */
  readonly group: number
  /** Id of the replica, never reused. */
  readonly incarnation: number
  /** `live`, `stopped` (by an error), `condemned` (damaged) or `removed`. */
  readonly state: 'live' | 'stopped' | 'condemned' | 'removed'
  /** Why the replica is not `live`. */
  readonly reason: string | null
  /** Present while the replica has no space for entries. */
  readonly declining?: boolean
  /** For example `leader` or `follower`. */
  readonly role: string
  /** The current Raft term. */
  readonly term: number
  /** The highest term that is on disk. */
  readonly durableTerm: number
  /** While members change, the voters of both configurations. */
  readonly voters: readonly string[]
  /** Members without a vote. */
  readonly learners: readonly string[]
  /** Null if unknown. */
  readonly leader: string | null
  /** Start of the log. */
  readonly firstIndex: number
  /** End of the log. */
  readonly lastIndex: number
  /** End of the log on disk. */
  readonly durableIndex: number
  /** End of the committed log. */
  readonly commitIndex: number
  /** End of the applied log. */
  readonly appliedIndex: number
  /** Applied index of the newest checkpoint on disk. */
  readonly checkpointIndex: number
  /** `commitIndex` minus `appliedIndex`. */
  readonly lag: number
  /** Number of slots. */
  readonly slots: number
  /** Number of entries. */
  readonly keys: number
  /** Size of the entries: key, value and 64 bytes each. */
  readonly bytes: number
  /** Size of the entries with `evict: false`. */
  readonly pinnedBytes: number
  /** Limit of `bytes` without `databases`; 0 is no limit. While the shard evicts, `bytes` may be a quarter higher. */
  readonly bytesMax: number
  /** The Redis databases 16 to 31 that have entries in this shard. `bytes` and `pinnedBytes` include them. */
  readonly databases?: readonly DatabaseStatus[]
  /** `bytesMax` when this replica last evicted as the leader. Absent if it has not. */
  readonly bytesMaxAtEviction?: number
  /** Present if the shard refuses writes at `bytesMax`, instead of evicting. */
  readonly policy?: 'noeviction'
  /** The slot with the most bytes outside `databases`. Only a leader reports it. */
  readonly largestSlot?: SlotSize
  /** Version of the newest change. Each change raises it, so two reports show how much was written. */
  readonly lastVersion: number
  /** Snapshots received. */
  readonly snapshotsInstalled: number
  /** Hash of the state at `appliedIndex`. */
  readonly stateHash: string
  /** True for a leader that can answer reads. */
  readonly servesReads: boolean
  /** The elections that this replica has won after a leader was lost. Transfers do not count. Absent if there was none. */
  readonly electionsWon?: RecentCount
  /** How far the log clock is ahead of the wall clock. Only a leader reports it, and only above one second. */
  readonly clockLeadMs?: number
}

/** One of the Redis databases 16 to 31, each of which has its own size limit. */
export interface DatabaseStatus {
  /** Number of the database. */
  readonly database: number
  /** Size of the entries with `evict: false` in the database's slot. */
  readonly bytes: number
  /** Above this size, commands that add data fail; 0 is no limit. */
  readonly bytesMax: number
  /** The eviction policy. Absent for `noeviction`. */
  readonly policy?: 'volatile-lru' | 'allkeys-lru'
}

/** The traffic of a shard at its leader, estimated from a sample. */
export interface ShardTraffic {
  /** Number of the shard. */
  readonly shard: number
  /** Keys read or written, and programs run. */
  readonly perSecond: number
  /** The slots with at least 5 % of that traffic, and at least 20 per second. */
  readonly busySlots: readonly { readonly slot: number; readonly perSecond: number }[]
}

export type RequestKind = 'read' | 'write'

/**
 * Time from a request's arrival to its reply, bucketed by `durationBoundsMs` of `@quorate/storage`. Excludes refused requests. `scan` is
 * per page.
 */
export type RequestDurations = Readonly<Record<'read' | 'write' | 'scan', Durations>>

/** One check of `/readyz`. Its name is `running`, `storage`, `certificate`, `cluster`, `map`, `level`, `redis`, `copies`, `meta group`, or a shard (`shard 3`). */
export type ReadinessCheck = HealthCheck

/** Lock operations that this node's current replicas handled as leaders since the node started. */
export interface LockCounts {
  /** Locks granted. */
  grants: number
  /** Renewals requested by holders. */
  renewals: number
  /** Locks that expired because the holder stopped renewing. */
  expiries: number
  /** Grants that the waiter did not accept in time. */
  missedTurns: number
}

/** The metrics of locks. */
export interface LockFigures extends Readonly<LockCounts> {
  /** Locks that are held now, in the shards that the node leads. */
  readonly held: number
  /** Waiting lock requests. */
  readonly waiters: number
}

/** How often something has happened in the last ten minutes. */
export interface RecentCount {
  /** At most 100. */
  readonly count: number
  /** The time since it last happened. */
  readonly lastMsAgo: number
}

/** The connections of one port of a node. */
export interface PortStatus extends PortUsage {
  /** `client`, `peer`, `operator`, `redis` or `redis-cluster`. */
  readonly port: 'client' | 'peer' | 'operator' | 'redis' | 'redis-cluster'
}
