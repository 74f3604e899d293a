import type { Clock, Disk, Random, Timers } from '@quorate/runtime'
import type { DiskLimits } from './disk-limits.ts'
import type { LogPosition, RecoveredReplica, WriteAheadLog } from './log/log.ts'
import type { OpenStateStore, ReplicaHead, StateStore } from './state/state-store.ts'

/** The formats of a data directory that this program can open. */
export const directoryFormats = [1, 2, 3, 4] as const
export type DirectoryFormat = (typeof directoryFormats)[number]

/** The identity of a data directory, in `node.json`. It is written atomically, as the first of all files. */
export interface DirectoryIdentity {
  /** Says which releases may open the directory (see `raiseFormat`). Only 507e88b wrote 1. A release refuses a number that it does not know. */
  readonly format: DirectoryFormat
  readonly dirId: string
  /** Null for a blank node. */
  readonly clusterId: string | null
  readonly name: string
  /** The number of the present boot, from 1. */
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
  /** Log bytes kept behind checkpoints for slow followers before `compactionWanted` names groups. Default 2 segments. */
  readonly retainBytes?: number
  readonly onSynced: (ticket: number, position: LogPosition) => void
  /** A write or sync failed: nothing more is written, and the node halts. Called at most once. */
  readonly onFailure: (error: Error) => void
}

/** Both stores, opened and checked against each other. */
export interface Storage {
  readonly identity: DirectoryIdentity
  readonly log: WriteAheadLog
  readonly store: StateStore
  /** One per replica in the log, with removed ones (tombstones); `head` is null before the replica's first checkpoint. */
  readonly replicas: readonly { readonly log: RecoveredReplica; readonly head: ReplicaHead | null }[]
  /**
   * Why nothing in this directory is certain (a lost segment, an unreadable header); null if all is well. Then every replica is
   * condemned, and others may have existed: no replica may be made under an incarnation that was minted before.
   */
  readonly damage: string | null
  /**
   * How far the log could be read at the first start since a process last spoke to peers. Peers compare it with what they were told, to
   * detect an old copy (RESTORED).
   */
  readonly recoveredPosition: LogPosition
  /** Notes that this process is about to speak to peers. Durable when the promise resolves. */
  markPeerContact(): Promise<void>
  /** Joins a cluster: writes `clusterId` into the identity and syncs it. */
  adoptCluster(clusterId: string): Promise<void>
  /**
   * Keeps older releases from opening the directory from now on: format 2 keeps 507e88b out, format 3 also 02fa112, and format 4 every release
   * without locks and watches. Never lowers it.
   */
  raiseFormat(format: DirectoryFormat): Promise<void>
  /** Replaces a small file atomically (temporary file, sync, rename, sync of the directory), such as the cached map. */
  writeFile(name: string, bytes: Uint8Array): Promise<void>
  readFile(name: string): Uint8Array | null
  /** True with less than 1 GiB free (or a part of a file system of less than 4 GiB). Checked about once a second. */
  readonly lowOnSpace: boolean
  /** Limits that follow from the size of the disk. */
  readonly sizes: DiskLimits
  /** Returns whether a task that has written `bytes` may go on: it must leave two thirds of the space that it found to others. */
  hasHeadroomAfter(bytes: number): boolean
  close(): Promise<void>
}
