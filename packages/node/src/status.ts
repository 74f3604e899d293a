// The reports of a node about itself: its status document, its numbers, and whether it can do its part.
import type { ErrorCode, HealthCheck } from '@quorate/protocol'
import type { Durations } from '@quorate/storage'

/** The document of `quorate status -o json`, one per node. Stable; fields are only added. */
export interface NodeStatus {
  readonly id: string
  /** What runs, as `0.2.0-dev+02fa112`; absent from nodes of older versions. */
  readonly version?: string
  readonly dirId: string
  readonly boot: number
  readonly clusterId: string | null
  readonly pid: number
  readonly clientAddress: string
  readonly peerAddress: string
  /** `blank` until the node belongs to a cluster, `recovering`, `serving`, `halted`. */
  readonly state: 'blank' | 'recovering' | 'serving' | 'halted'
  readonly mapEpoch: number
  readonly lowOnSpace: boolean
  /** The write-ahead log since the start of the process. */
  readonly log: {
    /** Number of batches written; several may share a sync. */
    readonly batches: number
    readonly syncs: number
    readonly bytesWritten: number
    /** How long a write with its sync took lately on average, ms; null if there was none, absent from nodes of older versions. */
    readonly meanWriteMs?: number | null
  }
  /** Absent from nodes of older versions. */
  readonly memory?: MemoryStatus
  /** For how long the event loop of the process has had work since its start; absent from nodes of older versions. */
  readonly busyMs?: number
  /**
   * By how much the wall clock of the node is ahead of a majority of the nodes, ms; negative if it is behind. Null while no majority is heard;
   * absent from nodes of older versions.
   */
  readonly clockAheadMs?: number | null
  /** The node's certificates; absent if it has none. */
  readonly certificates?: readonly CertificateReport[]
  /** Clients and their requests since the start of the process; absent from nodes of older versions. */
  readonly clients?: {
    readonly connections: number
    /** Keys read and commands carried out. */
    readonly reads: number
    readonly writes: number
    /** How long their requests took here; absent from nodes of older versions. */
    readonly durations?: RequestDurations & { readonly boundsMs: readonly number[] }
  }
  /**
   * When tokens were last used here, and for how long this node has been noting it. Only for those with the right `admin`; absent from nodes of
   * older versions.
   */
  readonly tokens?: {
    readonly knownMs: number
    readonly used: readonly { readonly name: string; readonly usedMsAgo: number }[]
  }
  readonly nodes: readonly {
    readonly name: string
    readonly dirId: string
    readonly clientAddress: string
    readonly peerAddress: string
    readonly heardMsAgo: number | null
  }[]
  readonly shards: readonly ShardStatus[]
  /** Nodes and shards left out because the whole document would not fit one frame; absent if nothing is. */
  readonly omitted?: { readonly nodes: number; readonly shards: number }
  /** Open changes of members, as this node's map has them. */
  readonly changes: readonly ChangeStatus[]
  /** Open moves of slots, as this node has heard of them; absent if there are none. */
  readonly slotMoves?: readonly SlotMoveStatus[]
}

/** One client that is connected. */
export interface ClientReport {
  /** Where it connects from, `host:port`. */
  readonly address: string
  /** The name of its token; null if it needs none. */
  readonly token: string | null
  readonly connectedMsAgo: number
  /** Requests that wait for their answer, and those that were answered or refused. */
  readonly underWay: number
  readonly done: number
}

/** The busiest and the largest keys of the shards that a node leads. */
export interface HotReport {
  /** Over how long keys were counted. */
  readonly seconds: number
  readonly shards: readonly number[]
  /** Keys that clients read and changed meanwhile. Counts of single ones may lack a thousandth of this. */
  readonly operations: number
  readonly busiestKeys: readonly { readonly key: Uint8Array; readonly operations: number }[]
  readonly busiestPrefixes: readonly { readonly prefix: Uint8Array; readonly operations: number }[]
  /** Entries in these shards, and how many of them were looked at for the largest ones. */
  readonly entries: number
  readonly entriesSeen: number
  /** `bytes` is key, value and 64. */
  readonly largestKeys: readonly { readonly key: Uint8Array; readonly bytes: number }[]
  /** `bytes` is of all entries with the prefix, estimated from those that were looked at. */
  readonly largestPrefixes: readonly { readonly prefix: Uint8Array; readonly bytes: number }[]
}

export interface MemoryStatus {
  /** The limit of the node's container; null without one. */
  readonly limitBytes: number | null
  /** What the process takes, without pages of files, which the system takes back; null if unknown. */
  readonly usedBytes: number | null
  /** Entries that are kept in memory beside the disk, and the most that may be. */
  readonly entryBytes: number
  readonly entryBytesMax: number
  /** Changed entries that wait for a checkpoint. */
  readonly changedBytes: number
}

export interface CertificateReport {
  /** Whom it is shown to: `nodes` or `clients`. */
  readonly between: string
  /** For how many days it still holds, and its authority; without one that is known the second is absent. */
  readonly daysLeft: number
  readonly authorityDaysLeft?: number
  /** Why others will not believe it. */
  readonly objections: readonly string[]
}

export interface SlotMoveStatus {
  readonly move: number
  /** Shards. */
  readonly from: number
  readonly to: number
  /** Slots that are still to come; 0 while rows are deleted that they have left. */
  readonly left: number
  /** True if slots that have not come stay where they were. */
  readonly back: boolean
}

export interface ChangeStatus {
  readonly group: number
  readonly id: number
  /** Names of the nodes that shall host the group. */
  readonly target: readonly string[]
  /** True if the change is being undone. */
  readonly cancelled: boolean
  /**
   * The step that the group's leader is taking, if that is this node: `claiming`, `configuring`, `committing`, `catching up`, `handing
   * over`, `settling`; else null.
   */
  readonly step: string | null
}

export interface ShardStatus {
  readonly group: number
  readonly incarnation: number
  readonly state: 'live' | 'stopped' | 'condemned' | 'removed'
  readonly reason: string | null
  readonly role: string
  readonly term: number
  /** The highest term that a crash would not lose. Below `term` while that is being written. */
  readonly durableTerm: number
  /** Names of the nodes that vote, of both configurations while the members change; and of the learners. */
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  /** Name of the node that leads, as far as this replica knows. */
  readonly leader: string | null
  readonly firstIndex: number
  readonly lastIndex: number
  readonly durableIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** Applied index of the newest durable checkpoint. */
  readonly checkpointIndex: number
  /** commitIndex - appliedIndex. */
  readonly lag: number
  readonly slots: number
  readonly keys: number
  /** Bytes of the entries: key, value and 64 for each. `pinnedBytes` are those written with `evict: false`. */
  readonly bytes: number
  readonly pinnedBytes: number
  /** Limit of `bytes`, which may exceed it by a quarter while evictions are under way; 0 = no limit. */
  readonly bytesMax: number
  /** Keys that reads at this replica found, and did not find, since its state was loaded or installed. */
  readonly hits: number
  readonly misses: number
  /** Entries that this replica has removed since then, as every replica does. */
  readonly evictions: number
  readonly expiries: number
  /** Version of the newest change: each change of an entry takes the next one. */
  readonly lastVersion: number
  /** Snapshots installed here since the start. */
  readonly snapshotsInstalled: number
  /** Hex digest of the state at `appliedIndex`. */
  readonly stateHash: string
  readonly servesReads: boolean
}

/** The numbers of a node at one moment, for a program that shows them. */
export interface NodeMeasures {
  readonly mapEpoch: number
  readonly lowOnSpace: boolean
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
  readonly clients: {
    readonly connections: number
    readonly requests: readonly RequestCount[]
    /** Keys read and commands carried out. */
    readonly operations: Readonly<Record<RequestKind, number>>
    readonly durations: RequestDurations
  }
  /** Bytes of changes in all shards that are in no checkpoint yet. */
  readonly overlayBytes: number
  readonly memory: MemoryStatus
  readonly certificates: readonly CertificateReport[]
  /** As in `NodeStatus`. */
  readonly clockAheadMs: number | null
  /** Copies that each group of the map should have and that this node does not hear, hosted here or not; 0 is the meta group. */
  readonly copiesMissing: readonly { readonly group: number; readonly count: number }[]
  /** An operator has paused moves. */
  readonly movesPaused: boolean
  /** All other nodes of the map; null = not heard since this process started. */
  readonly peers: readonly { readonly name: string; readonly heardMsAgo: number | null }[]
  readonly shards: readonly ShardMeasures[]
}

export interface ShardMeasures {
  /** 0 is the meta group. */
  readonly group: number
  readonly state: ShardStatus['state']
  readonly role: string
  /** True if the group has a leader, as far as this replica knows. */
  readonly leaderKnown: boolean
  readonly servesReads: boolean
  readonly term: number
  readonly lastIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly checkpointIndex: number
  readonly slots: number
  readonly keys: number
  /** Bytes of the entries: keys, values and overhead. */
  readonly bytes: number
  /** Counts of reads here and of removed entries, since the replica's state was loaded. */
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expiries: number
  readonly sessions: number
  /** Bytes of commands that wait to be proposed. */
  readonly queuedBytes: number
  readonly snapshotsInstalled: number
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
