// The sample of a node's metrics, from which the operator port builds `/metrics`.
import type { ErrorCode, OverloadReason } from '@quorate/protocol'
import type { ShardCounts } from '@quorate/state-machine'
import type { Durations } from '@quorate/storage'
import type {
  CertificateReport,
  DatabaseStatus,
  LockFigures,
  PortStatus,
  MemoryStatus,
  NearStatus,
  NodeStatus,
  RequestDurations,
  RequestKind,
  ShardStatus,
} from './status.ts'

/** A node's watch metrics, counted since the process started. */
export interface WatchMeasures {
  /** Open streams. A watch has one stream per shard it covers. */
  readonly streams: number
  /** Changes sent, counted once for each stream. */
  readonly changes: number
  /** Streams that ended with a gap. */
  readonly gaps: number
  /** Memory of the recent changes that replicas keep for watches. */
  readonly windowBytes: number
}

/** The metrics of a node at one moment, for an application that exports them. */
export interface NodeMeasures {
  /** The watches that this node serves. */
  readonly watches: WatchMeasures
  /** Version of the shard map on this node. */
  readonly mapEpoch: number
  /** True while the disk has less than its reserve free, so that the node accepts no writes as a leader. */
  readonly lowOnSpace: boolean
  /** The file system of the data directory, as in `NodeStatus`. Absent if it cannot be queried. */
  readonly disk?: NonNullable<NodeStatus['disk']>
  /** The write-ahead log, counted since the process started. */
  readonly log: {
    readonly batches: number
    readonly syncs: number
    readonly bytesWritten: number
    readonly segments: number
    /** Elapsed time of the write or sync in flight, in ms; 0 if none. */
    readonly busyMs: number
    /** Durations of writes including their syncs, bucketed by `durationBoundsMs` of `@quorate/storage`. */
    readonly durations: Durations
  }
  /** Open connections, and requests since the process started. */
  readonly clients: {
    readonly connections: number
    readonly requests: readonly RequestCount[]
    /** Keys read and commands executed. */
    readonly operations: Readonly<Record<RequestKind, number>>
    readonly durations: RequestDurations
    /** The clients' corrections of the hit rate, as in `NodeStatus`. */
    readonly falseHits: number
    readonly falseMisses: number
    readonly unseenMisses: number
    readonly redisHits: number
    readonly redisMisses: number
  }
  /** The connections of each port, and their limit. */
  readonly ports?: readonly PortStatus[]
  /** How often this node has answered `OVERLOADED` since it started, by reason. */
  readonly overloads: Readonly<Record<OverloadReason, number>>
  /** The near caches of this node's clients. */
  readonly near: NearMeasures
  /** Requests throttled by fair queuing. */
  readonly shares: ShareMeasures
  /** The locks of this node's shards. */
  readonly locks: LockFigures
  /** The Redis databases 16 to 31 that have entries on this node. */
  readonly databases: readonly DatabaseStatus[]
  /** How many Redis commands have exceeded each limit. */
  readonly exceededLimits: Readonly<Record<string, number>>
  /** How many runs of large programs this node has begun as a leader. */
  readonly largePrograms: number
  /** Pub/sub of Redis clients. */
  readonly pubsub: PubSubMeasures
  /** Bytes of changes not yet checkpointed, across all shards. */
  readonly overlayBytes: number
  /** Memory of the process and of its cached entries, in bytes. */
  readonly memory: MemoryStatus
  /** The node's certificates, with the days until they expire. */
  readonly certificates: readonly CertificateReport[]
  /** As in `NodeStatus`. */
  readonly clockAheadMs: number | null
  /** For each group in the map, how many expected replicas this node cannot reach. Group 0 is the meta group. */
  readonly copiesMissing: readonly { readonly group: number; readonly count: number }[]
  /** The cluster's size limit; 0 is no limit. */
  readonly maxBytes: number
  /** An operator has paused moves. */
  readonly movesPaused: boolean
  /** All other nodes in the map. `heardMsAgo` is null before the first contact. */
  readonly peers: readonly { readonly name: string; readonly heardMsAgo: number | null }[]
  /** One item for each replica on this node. */
  readonly shards: readonly ShardMeasures[]
}

/** Fair queuing metrics, counted since the node started. */
export interface ShareMeasures {
  /** Requests and Redis commands now queued. */
  readonly waiting: number
  readonly tokens: readonly HeldToken[]
}

/** Throttling statistics for the clients of one token. */
export interface HeldToken {
  /** The name of the token: empty for clients without a token, and `(other)` for all tokens after the first 32. */
  readonly token: string
  /** Time spent throttled, summed over the token's connections, in ms. */
  readonly heldMs: number
  /** Requests that were queued. */
  readonly waited: number
  /** Requests refused because they waited too long or the queue was full. */
  readonly refused: number
}

/** Pub/sub metrics, counted since the node started. */
export interface PubSubMeasures {
  /** Subscriptions of this node's clients. */
  readonly subscriptions: number
  /** Messages that this node's clients have published. */
  readonly published: number
  /** Keyspace notifications that this node emitted as a leader. */
  readonly notifications: number
  /** Messages for this node's subscribers, counted once for each subscription. */
  readonly delivered: number
  /** Messages unconfirmed when a peer's link broke, and notifications dropped from a full queue. */
  readonly dropped: number
  /** Subscribers disconnected for reading too slowly. */
  readonly slowSubscribers: number
  /** Bytes of messages queued for delivery or for the slowest peer. */
  readonly waitingBytes: number
}

/** The metrics of near caches, counted since the process started. */
export interface NearMeasures extends Omit<NearStatus, 'delays'> {
  /** Invalidations that delayed answers, by the token of the invalidated client. */
  readonly awaited: readonly AwaitedToken[]
}

/** Invalidations that delayed answers, for all clients of one token. */
export interface AwaitedToken {
  /** The name of the token: empty for clients without a token, and `(other)` for all tokens after the first 32. */
  readonly token: string
  /** Total wait in ms. Each invalidation is counted once, however many answers it delayed. */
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
  | 'clockLeadMs'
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
  /** Terms that this replica won after it had found no leader. */
  readonly elections: number
  /** Terms that this replica won because a leader asked it to take over. */
  readonly transfers: number
  /** True if the group has a leader, as far as this replica knows. */
  readonly leaderKnown: boolean
  /** Open client sessions. */
  readonly sessions: number
  /** Bytes of commands that wait to be proposed. */
  readonly queuedBytes: number
  /** The fraction of its limit that a shard with the policy `noeviction` uses. 0 for any other shard. */
  readonly fillRatio: number
}

/** `answered`, `unknown` (the request may or may not take effect), or the refusal code. */
export type RequestOutcome = 'answered' | 'unknown' | ErrorCode

export interface RequestCount {
  readonly kind: RequestKind
  readonly outcome: RequestOutcome
  readonly count: number
}
