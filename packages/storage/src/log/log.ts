import type { Durations } from './duration-histogram.ts'
import type { HardState } from '@quorate/raft'
import type { CompactionPoint, LogEntry, LogRecord, ReplicaKey } from './record.ts'

/**
 * A place in the write-ahead log: segment number * 2^32 + offset. It grows over all boots of a data directory, so that the state store
 * and peers can say how far the log once reached.
 */
export type LogPosition = number

/** The one write-ahead log of a node, for all its groups (docs/internals/storage.md). It has a single writer. */
export interface WriteAheadLog {
  /**
   * Queues a record behind all earlier ones and returns its ticket (from 1, strictly increasing in this boot). The record can be read
   * back at once; it is on disk after the `onSynced` callback with this ticket or a later one.
   */
  append(record: LogRecord): number
  /** Writes and syncs the queued records, now or when the sync in flight ends. Called once per turn. */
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
   * Returns the groups whose entries keep the log above `retainBytes` (oldest segment first), each with the index up to which it would
   * have to compact. The host answers with `compacted` records, as far as a checkpoint reaches, or does nothing.
   */
  compactionWanted(): readonly { readonly group: number; readonly index: number }[]
  readonly stats: LogStats
  /** How long the writes took, each with its sync, since the start. */
  readonly durations: Durations
  /** Syncs what is queued and releases the files. */
  close(): Promise<void>
}

export interface LogStats {
  readonly batches: number
  readonly syncs: number
  readonly bytesWritten: number
  readonly segments: number
  /** Monotonic ms at which the write or sync in flight began; null if idle (for the disk watchdog). */
  readonly busySince: number | null
}

/**
 * One replica as recovery found it. Everything in it is durable again before `openStorage` resolves (docs/internals/storage.md,
 * "Recovery").
 */
export interface RecoveredReplica extends ReplicaKey {
  readonly state: 'live' | 'removed' | 'condemned'
  /** Why the replica is condemned. */
  readonly reason: string | null
  readonly hardState: HardState
  readonly initialConfiguration: Uint8Array
  readonly compacted: CompactionPoint | null
  readonly lastIndex: number
  /** Runs of equal term over the entries present, ascending. */
  readonly terms: readonly { readonly firstIndex: number; readonly term: number }[]
  /** Every `configuration` entry present, ascending. */
  readonly configurationEntries: readonly LogEntry[]
  /** The highest stamp of the entries present, 0 if there are none. */
  readonly lastStamp: number
}

/** Synced bytes are not what was written. They never become a shorter log that votes: it would forget what it acknowledged (rule 12). */
export class DamageError extends Error {
  override readonly name = 'DamageError'
  /** The code of a start that fails with it: a restart does not help. */
  readonly code = 'DAMAGED'
}
