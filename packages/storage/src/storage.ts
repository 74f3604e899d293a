import type { Clock, Disk, Random, Timers } from '@quorate/runtime'
import type { DirectoryUsage } from './directory-usage.ts'
import type { DiskLimits } from './disk-limits.ts'
import type { LogPosition, RecoveredReplica, WriteAheadLog } from './log/log.ts'
import type { OpenStateStore, ReplicaHead, StateStore } from './state/state-store.ts'

/** The formats that the levels of a cluster give a data directory. 10 is missing, because it belongs to no level (identity.ts). */
export const directoryFormats = [1, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13] as const
export type DirectoryFormat = (typeof directoryFormats)[number]
/** From this format on, the state store writes value files. */
export const VALUE_FILES_FORMAT: DirectoryFormat = 11

/** The identity of a data directory, stored in `node.json`. The file is written atomically, before any other file. */
export interface DirectoryIdentity {
  /**
   * Determines which releases may open the directory (see `raiseFormat`). Only 0.1.0 wrote format 1. A release refuses any format that it
   * does not know. This field is never 10, because a node infers its cluster's level from it.
   */
  readonly format: DirectoryFormat
  readonly dirId: string
  /** Null until the node has joined a cluster. */
  readonly clusterId: string | null
  readonly name: string
  /** The number of the current boot, starting at 1. */
  readonly boot: number
}

export interface StorageOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly directory: string
  readonly name: string
  readonly openStateStore: OpenStateStore
  /** Default 64 MiB; at least 64 KiB. */
  readonly segmentBytes?: number
  /**
   * How many bytes of already checkpointed log are retained for slow followers before `compactionWanted` requests compaction. Default: 2
   * segments.
   */
  readonly retainBytes?: number
  /**
   * For a tool that only appends to the log. The directory then opens although the state store lacks data, and no replica is given up for
   * that, so the next start of the node decides.
   */
  readonly isLogOnly?: boolean
  readonly onSynced: (ticket: number, position: LogPosition) => void
  /** Called at most once, when a write or sync fails. Nothing more is written, and the node halts. */
  readonly onFailure: (error: Error) => void
}

/** The write-ahead log and the state store, opened and checked against each other. */
export interface Storage {
  readonly identity: DirectoryIdentity
  readonly log: WriteAheadLog
  readonly store: StateStore
  /** All replicas in the log, including tombstones of removed replicas. `head` is null before a replica's first checkpoint. */
  readonly replicas: readonly { readonly log: RecoveredReplica; readonly head: ReplicaHead | null }[]
  /**
   * Describes damage that affects the whole directory, such as a lost segment or an unreadable header. Null if there is no such damage.
   *
   * If set, all known replicas are quarantined. The directory may also have held replicas of which no trace remains, so no replica may be
   * created under a previously issued incarnation.
   */
  readonly damage: string | null
  /**
   * How far the log was readable at startup. If the node has restarted several times since its last peer contact, this is the value from
   * the first of those startups. Peers compare it with the position that the node reported earlier, to detect an old copy of the directory
   * (RESTORED).
   */
  readonly recoveredPosition: LogPosition
  /** Records that this process is about to communicate with peers. The record is durable when the promise resolves. */
  markPeerContact(): Promise<void>
  /** Joins a cluster: writes `clusterId` into the identity and syncs it. */
  adoptCluster(clusterId: string): Promise<void>
  /**
   * Raises the directory's format, so that older releases refuse to open it. The format is never lowered.
   */
  raiseFormat(format: DirectoryFormat): Promise<void>
  /**
   * Atomically and durably replaces a small file, such as the cached shard map, by syncing and renaming a temporary file and then syncing
   * the directory.
   */
  writeFile(name: string, bytes: Uint8Array): Promise<void>
  readFile(name: string): Uint8Array | null
  /** True if less than 1 GiB is free. The threshold is scaled down on file systems under 4 GiB. Checked about once per second. */
  readonly lowOnSpace: boolean
  /** True if less than half of that is free. */
  readonly criticallyLowOnSpace: boolean
  /** Asks the file system for its free space. */
  freeBytes(): number
  /** Walks the data directory without blocking this thread. Returns null if the disk cannot be walked. */
  measureUsage(): Promise<DirectoryUsage> | null
  /** The limits derived from the size of the disk. */
  readonly sizes: DiskLimits
  /**
   * Returns whether a task that has written `bytes` may continue. A task may use at most a third of the space that was free when it
   * started.
   */
  hasHeadroomAfter(bytes: number): boolean
  close(): Promise<void>
}
