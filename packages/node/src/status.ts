// The reports of a node about itself: its status document, its numbers, and whether it can do its part.
import type { ErrorCode, HealthCheck, OverloadReason } from '@quorate/protocol'
import type { ShardCounts } from '@quorate/state-machine'
import type { Durations } from '@quorate/storage'

/** The document of `quorate status -o json`, one per node. Fields are only added, so a node of an older version omits newer ones. */
export interface NodeStatus {
  /** The node's name. */
  readonly id: string
  /** The release and its commit, for example `0.4.0-dev+1a2b3c4`. */
  readonly version?: string
  /** The feature bits that the node announces to clients. Absent from older nodes. */
  readonly features?: number
  /** Identity of the data directory. */
  readonly dirId: string
  /** How many times the node has started. */
  readonly boot: number
  /** Null while the node is `blank`. */
  readonly clusterId: string | null
  /** Process id. */
  readonly pid: number
  /** Linux's id for this boot of the machine. Nodes with the same id share a kernel, also in containers. */
  readonly machineBoot?: string
  /** The address that clients dial. */
  readonly clientAddress: string
  /** The address that other nodes dial. */
  readonly peerAddress: string
  /** Where the operator port listens, perhaps at `0.0.0.0`; null without one. Absent from nodes of older versions. */
  readonly httpAddress?: string | null
  /** `blank` until the node belongs to a cluster, then `recovering`, `serving` or `halted`. */
  readonly state: 'blank' | 'recovering' | 'serving' | 'halted'
  /** Version of the shard map on this node. */
  readonly mapEpoch: number
  /** True while the disk is so full that writes are refused. */
  readonly lowOnSpace: boolean
  /** The write-ahead log, counted since the process started. */
  readonly log: {
    readonly batches: number
    readonly syncs: number
    readonly bytesWritten: number
    /** Mean duration of a write with its sync in the last minute; null without writes. */
    readonly meanWriteMs?: number | null
  }
  /** In bytes. */
  readonly memory?: MemoryStatus
  /** Time that the event loop has worked. If it grows by nearly 1,000 per second, the node is at its limit. */
  readonly busyMs?: number
  /** Absent from nodes of older versions. */
  readonly near?: NearStatus
  /** The clients that were throttled in the last ten minutes. At most 16, the most recent last. */
  readonly heldClients?: readonly HeldClient[]
  /** How far the clock is ahead of a majority of the nodes; negative if behind, null without a majority. */
  readonly clockAheadMs?: number | null
  /** Only with TLS. */
  readonly certificates?: readonly CertificateReport[]
  /** Counted since the process started, except `connections`. */
  readonly clients?: {
    readonly connections: number
    /** Keys read. */
    readonly reads: number
    /** Commands executed. */
    readonly writes: number
    /** Time from the arrival of a request to its reply; `scan` counts each page. */
    readonly durations?: RequestDurations & { readonly boundsMs: readonly number[] }
  }
  /** Only for callers with the right `admin`. */
  readonly tokens?: {
    /** How long this node has been recording uses. */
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
  }[]
  /** One item for each replica on this node. */
  readonly shards: readonly ShardStatus[]
  /** How many items were dropped to fit the status into one frame. */
  readonly omitted?: { readonly nodes: number; readonly shards: number }
  /** Open moves of replicas. */
  readonly changes: readonly ChangeStatus[]
  /** Open moves of slots. */
  readonly slotMoves?: readonly SlotMoveStatus[]
}

/** One client that is connected. */
export interface ClientReport {
  /** Where the client connects from. */
  readonly address: string
  /** Name of the token; null without one. */
  readonly token: string | null
  /** Age of the connection. */
  readonly connectedMsAgo: number
  /** Requests (for Redis, commands) that wait for their answer. One request may carry many operations. */
  readonly underWay: number
  /** Requests that were answered or refused. */
  readonly done: number
  /** How long its requests were throttled. Absent from older nodes. */
  readonly heldMs?: number
}

/** A client that was throttled for one second out of two. */
export interface HeldClient {
  /** Where the client connected from, `host:port`. */
  readonly address: string
  /** `quorate` or `redis`. */
  readonly protocol: 'quorate' | 'redis'
  /** The name of its token; null if it needs none, and for a reader without the right `admin`. */
  readonly token: string | null
  /** For how long it was throttled; shorter bursts are left out. */
  readonly heldMs: number
  /** How long ago it was last throttled. */
  readonly lastMsAgo: number
}

/** The near caches of a node's clients. The counts begin when the node starts. */
export interface NearStatus {
  /** Reads that clients have answered from their own memory, as far as they have reported this node. */
  readonly reads: number
  /** How often this node has let a client remember a key. */
  readonly grants: number
  /** How often this node has reported a client to forget a key, or all keys of a shard. */
  readonly recalls: number
  /** Holders at the shards that this node leads: one for each connection and shard. */
  readonly holders: number
  /** How long answers have waited for invalidations. `counts` has one item for each of `boundsMs`, and one for longer waits. */
  readonly waits: Durations & { readonly boundsMs: readonly number[] }
  /** The clients that answers have waited for in the last ten minutes, for 100 ms or more. At most 16, the most recent last. */
  readonly delays: readonly NearDelay[]
}

/** A client whose near cache has delayed the answers to others. */
export interface NearDelay {
  /** Where the client connected from, `host:port`. */
  readonly address: string
  /** The name of its token; null if it needs none, and for a reader without the right `admin`. */
  readonly token: string | null
  /** How many of its invalidations were waited for this long. */
  readonly recalls: number
  /** The longest of these waits, ms. */
  readonly longestMs: number
  /** How long ago the last of these waits ended, ms. */
  readonly lastMsAgo: number
}

/** The busiest and the largest keys of the shards that a node leads. */
export interface HotReport {
  /** How long the node counted. */
  readonly seconds: number
  /** The shards that the node leads. Only their keys are counted. */
  readonly shards: readonly number[]
  /** Keys that clients read and changed, without stale reads at other nodes. */
  readonly operations: number
  /** Up to 20. A count may be too low by a thousandth of `operations`, and is never too high. */
  readonly busiestKeys: readonly { readonly key: Uint8Array; readonly operations: number }[]
  /** Up to 20, counted in the same way. */
  readonly busiestPrefixes: readonly { readonly prefix: Uint8Array; readonly operations: number }[]
  /** Entries in those shards. */
  readonly entries: number
  /** How many of the `entries` were sampled for the largest ones: up to a few thousand per second. */
  readonly entriesSeen: number
  /** The largest sampled entries. `bytes` is key plus value plus 64. */
  readonly largestKeys: readonly { readonly key: Uint8Array; readonly bytes: number }[]
  /** `bytes` is estimated from the sample. */
  readonly largestPrefixes: readonly { readonly prefix: Uint8Array; readonly bytes: number }[]
}

export interface MemoryStatus {
  /** Limit of the container; null without one. */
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

/** An open move of slots between two shards. */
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
  /** `live`; `stopped` by an error; `condemned`: damaged; `removed`. */
  readonly state: 'live' | 'stopped' | 'condemned' | 'removed'
  /** Why the replica is not `live`. */
  readonly reason: string | null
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
  /** Limit of `bytes`; 0 is no limit. While the shard evicts, `bytes` may be a quarter higher. */
  readonly bytesMax: number
  /** Version of the newest change. Each change raises it, so two reports show how much was written. */
  readonly lastVersion: number
  /** Snapshots received. */
  readonly snapshotsInstalled: number
  /** Hash of the state at `appliedIndex`. */
  readonly stateHash: string
  /** True for a leader that can answer reads. */
  readonly servesReads: boolean
}

/** Watches on a node. The counts are since the process started. */
export interface WatchMeasures {
  /** Open streams. A watch has one at each shard that it covers. */
  readonly streams: number
  /** Changes sent, counted once for each stream. */
  readonly changes: number
  /** Streams that could not go on without a gap. */
  readonly gaps: number
  /** Memory of the recent changes that replicas keep for watches. */
  readonly windowBytes: number
}

/** The metrics of a node at one moment, for a program that exports them. */
export interface NodeMeasures {
  readonly watches: WatchMeasures
  /** Version of the shard map on this node. */
  readonly mapEpoch: number
  /** True while the disk is so full that writes are refused. */
  readonly lowOnSpace: boolean
  /** The write-ahead log, counted since the process started. */
  readonly log: {
    readonly batches: number
    readonly syncs: number
    readonly bytesWritten: number
    readonly segments: number
    /** How long the write or sync in flight has taken, ms; 0 if there is none. */
    readonly busyMs: number
    /** Durations of writes with their syncs, in the classes of `durationBoundsMs` of `@quorate/storage`. */
    readonly durations: Durations
  }
  /** Open connections, and requests since the process started. */
  readonly clients: {
    readonly connections: number
    readonly requests: readonly RequestCount[]
    /** Keys read and commands executed. */
    readonly operations: Readonly<Record<RequestKind, number>>
    readonly durations: RequestDurations
  }
  /** How often this node has answered `OVERLOADED` since it started, by reason. */
  readonly overloads: Readonly<Record<OverloadReason, number>>
  /** The near caches of this node's clients. */
  readonly near: NearMeasures
  /** The requests that fair queuing has throttled. */
  readonly shares: ShareMeasures
  /** The locks of this node's shards. */
  readonly locks: LockFigures
  /** Pub/sub of Redis clients. */
  readonly pubsub: PubSubMeasures
  /** Bytes of changes in all shards that are in no checkpoint yet. */
  readonly overlayBytes: number
  /** Memory of the process and of its cached entries, in bytes. */
  readonly memory: MemoryStatus
  /** The node's certificates, with the days until they expire. */
  readonly certificates: readonly CertificateReport[]
  /** As in `NodeStatus`. */
  readonly clockAheadMs: number | null
  /** Copies that each group of the map should have and that this node does not hear, hosted here or not; 0 is the meta group. */
  readonly copiesMissing: readonly { readonly group: number; readonly count: number }[]
  /** An operator has paused moves. */
  readonly movesPaused: boolean
  /** All other nodes of the map; null = not heard since this process started. */
  readonly peers: readonly { readonly name: string; readonly heardMsAgo: number | null }[]
  /** One item for each replica on this node. */
  readonly shards: readonly ShardMeasures[]
}

/** The metrics of fair queuing, counted since the node started. */
export interface ShareMeasures {
  /** Requests and Redis commands that wait now. */
  readonly waiting: number
  readonly tokens: readonly HeldToken[]
}

/** The throttling of all clients with one token. */
export interface HeldToken {
  /** The name of the token: empty for clients without a token, and `(other)` for all tokens after the first 32. */
  readonly token: string
  /** The sum of the times for which each of its connections was throttled, ms. */
  readonly heldMs: number
  /** Requests that have waited. */
  readonly waited: number
  /** Requests that were refused, because they had waited too long or too many waited. */
  readonly refused: number
}

/** The metrics of pub/sub. The counts begin when the node starts. */
export interface PubSubMeasures {
  /** Subscriptions of this node's clients. */
  readonly subscriptions: number
  /** Messages that this node's clients have published. */
  readonly published: number
  /** Keyspace notifications that this node has made as a leader. */
  readonly notifications: number
  /** Messages for this node's subscribers, counted once for each subscription. */
  readonly delivered: number
  /** Messages that a peer did not confirm before its link broke, and notifications that found no room. */
  readonly dropped: number
  /** Subscribers that were disconnected because they did not read. */
  readonly slowSubscribers: number
  /** Bytes of messages that wait for their turn, or for the slowest peer. */
  readonly waitingBytes: number
}

/** The metrics of near caches, counted since the process started. */
export interface NearMeasures extends Omit<NearStatus, 'delays'> {
  /** The invalidations that answers have waited for, by the token of the invalidated client. */
  readonly awaited: readonly AwaitedToken[]
}

/** The invalidations that answers have waited for, of all clients with one token. */
export interface AwaitedToken {
  /** The name of the token: empty for clients without a token, and `(other)` for all tokens after the first 32. */
  readonly token: string
  /** The sum of the waits, ms. An invalidation counts once, however many answers have waited for it. */
  readonly sumMs: number
  /** How many of the waits took 100 ms or more. */
  readonly delays: number
}

/** The fields of a replica's status that are also metrics. */
type ShardMetricField =
  | keyof ShardCounts
  | 'group'
  | 'state'
  | 'role'
  | 'servesReads'
  | 'term'
  | 'lastIndex'
  | 'commitIndex'
  | 'appliedIndex'
  | 'checkpointIndex'
  | 'slots'
  | 'keys'
  | 'bytes'
  | 'snapshotsInstalled'

/** The metrics of one replica. */
export interface ShardMeasures extends Pick<ShardStatus, ShardMetricField> {
  /** True if the group has a leader, as far as this replica knows. */
  readonly leaderKnown: boolean
  /** Open client sessions. */
  readonly sessions: number
  /** Bytes of commands that wait to be proposed. */
  readonly queuedBytes: number
}

export type RequestKind = 'read' | 'write'

/**
 * From the arrival of a request to its reply, in the classes of `durationBoundsMs` of `@quorate/storage`. Refused requests do not count. `scan`
 * is for one page.
 */
export type RequestDurations = Readonly<Record<'read' | 'write' | 'scan', Durations>>

/** `answered`; `unknown`: it may or may not take effect; otherwise the reason of the refusal. */
export type RequestOutcome = 'answered' | 'unknown' | ErrorCode

export interface RequestCount {
  readonly kind: RequestKind
  readonly outcome: RequestOutcome
  readonly count: number
}

/** A line of `/readyz`. Its name is `running`, `storage`, `cluster`, `map`, `copies`, `meta group`, or like `shard 3`. */
export type ReadinessCheck = HealthCheck

/** What a node's present replicas have done with locks, as leaders, since the node started. */
export interface LockCounts {
  /** Locks that were given to a claim. */
  grants: number
  /** Renewals that holders requested. */
  renewals: number
  /** Locks that were taken from a holder that had stopped renewing. */
  expiries: number
  /** Grants that their waiter did not take in time. */
  missedTurns: number
}

/** The metrics of locks. */
export interface LockFigures extends Readonly<LockCounts> {
  /** Locks that are held now, in the shards that the node leads. */
  readonly held: number
  /** Claims that wait there. */
  readonly waiters: number
}
