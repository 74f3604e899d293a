import type { Durations } from './duration-histogram.ts'
import type { HardState } from '@quorate/raft'
import type { CompactionPoint, LogEntry, LogRecord, ReplicaKey } from './record.ts'

/**
 * A position in the write-ahead log: segment number * 2^32 + offset. Positions keep increasing across restarts, so the state store and
 * peers can record how far the log once reached. A position is exact, but need not be a safe integer (position.ts).
 */
export type LogPosition = number

/** A node's write-ahead log, shared by all its groups (docs/internals/storage.md). It has a single writer. */
export interface WriteAheadLog {
  /**
   * Queues a record and returns its ticket, a sequence number that starts at 1 on each boot. The record can be read back immediately. It is
   * durable once `onSynced` reports this ticket or a higher ticket.
   */
  append(record: LogRecord): number
  /** Writes and syncs the queued records, immediately or after the sync in flight completes. Called once per event loop turn. */
  flush(): void
  readonly syncedTicket: number
  /** End of the newest synced batch. */
  readonly syncedPosition: LogPosition
  /**
   * Returns the entries from..to of a group (inclusive): fewer if their payloads exceed `maxBytes`, but at least one. Null if the log
   * does not hold `from`. Throws `DamageError` if bytes on disk fail their checksum.
   */
  entries(group: number, from: number, to: number, maxBytes: number): LogEntry[] | null
  /**
   * Returns the groups whose entries keep the log larger than `retainBytes`, oldest segment first, each with the index up to which it
   * should compact. The host may respond by appending `compacted` records, up to its latest checkpoint.
   */
  compactionWanted(): readonly { readonly group: number; readonly index: number }[]
  /** Retains `bytes` instead of `retainBytes` while that is more. A call replaces the previous one, so 0 ends the extension. */
  extendRetention(bytes: number): void
  readonly stats: LogStats
  /** A histogram of write latencies since startup, including the sync. */
  readonly durations: Durations
  /** Syncs the queued records and closes the files. */
  close(): Promise<void>
}

export interface LogStats {
  readonly batches: number
  readonly syncs: number
  readonly bytesWritten: number
  readonly segments: number
  /** The fraction of all segment numbers that this directory has used. At 1, the log fails with `LOG_ENDED`. */
  readonly lifetimeUsed: number
  /** When the write or sync in flight started, in monotonic ms, or null if the log is idle. Used by the disk watchdog. */
  readonly busySince: number | null
}

/**
 * A replica's state as found by recovery. All of this state is synced again before `openStorage` resolves (docs/internals/storage.md,
 * "Recovery").
 */
export interface RecoveredReplica extends ReplicaKey {
  readonly state: 'live' | 'removed' | 'condemned'
  /** The reason why the replica is quarantined, if it is. */
  readonly reason: string | null
  readonly hardState: HardState
  readonly initialConfiguration: Uint8Array
  readonly compacted: CompactionPoint | null
  readonly lastIndex: number
  /** The first index of each term among the entries in the log, in ascending order. */
  readonly terms: readonly { readonly firstIndex: number; readonly term: number }[]
  /** All `configuration` entries in the log, in index order. */
  readonly configurationEntries: readonly LogEntry[]
  /** The highest stamp of any entry in the log, or 0 if the log is empty. */
  readonly lastStamp: number
}

/**
 * Thrown when synced data is corrupt. A replica must never truncate the damage and vote with the shorter log, because it would forget
 * entries that it has acknowledged (rule 12).
 */
export class DamageError extends Error {
  override readonly name = 'DamageError'
  /** The error code reported if startup fails with this error. Restarting does not help. */
  readonly code = 'DAMAGED'
}
