import type { HardState } from '@quorate/raft'

/**
 * Identifies the replica that a record belongs to. Every record includes this key, so that records of different incarnations are never
 * confused.
 */
export interface ReplicaKey {
  readonly group: number
  readonly incarnation: number
}

/** A Raft log entry as it is stored and sent. This package treats `payload` as opaque. */
export interface LogEntry {
  readonly index: number
  readonly term: number
  readonly type: 'noop' | 'commands' | 'configuration'
  /** The leader's timestamp for the log clock, in ms. */
  readonly stamp: number
  readonly payload: Uint8Array
}

export type LogRecord = ReplicaKey &
  /** An `entries` record holds consecutive entries. On replay, they replace the group's log from their first index onwards. */
  (
    | { readonly kind: 'entries'; readonly entries: readonly LogEntry[] }
    /** The term and vote in a single record, which is written twice, to separate blocks. */
    | { readonly kind: 'hardState'; readonly hardState: HardState }
    /**
     * The log now starts after `index`. The discarded entries are covered by the durable checkpoint numbered `checkpoint`, or by a later
     * checkpoint.
     */
    | ({ readonly kind: 'compacted' } & CompactionPoint)
    /** Like `compacted`, but discards all of the group's entries, because a snapshot has replaced the log. */
    | ({ readonly kind: 'reset' } & CompactionPoint)
    /**
     * A replica's first record, synced before the replica sends any message. `configuration` is the initial configuration, encoded by the
     * host.
     */
    | { readonly kind: 'created'; readonly configuration: Uint8Array }
    /** The last record of a replica: a tombstone that outlives its data. */
    | { readonly kind: 'removed' }
    /**
     * Quarantines a replica that is damaged, has diverged or has lost acknowledged data. The record is synced before the replica's next
     * message.
     */
    | { readonly kind: 'condemned'; readonly reason: string }
  )

export interface CompactionPoint {
  readonly index: number
  readonly term: number
  readonly checkpoint: number
  /** The configuration in force at `index`, encoded by the host, and the index of its entry. */
  readonly configuration: Uint8Array
  readonly configurationIndex: number
}
