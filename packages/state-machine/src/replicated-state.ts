import type { Answer, MoveStep } from '@quorate/protocol'

/** A committed log entry, as passed to `apply`. */
export interface AppliedEntry {
  readonly index: number
  readonly term: number
  readonly type: 'noop' | 'commands' | 'configuration'
  readonly stamp: number
  readonly payload: Uint8Array
}

/** Identifies a row in the store. The state machine defines the row kinds and their encodings. */
export interface RowKey {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
}

/** A range scan of the store, for rows whose keys are not known in advance. */
export interface RowScan extends RowKey {
  /** The maximum number of rows to read. The scan covers the rows of `kind` and `slot`, starting at `key`. */
  readonly limit: number
  /**
   * Receives the scanned rows: `limit` rows, or fewer at the end of the range. The rows are ignored if they may have become stale during
   * the scan, in which case the caller must request a new scan. Throws `BadStateError` on an invalid row.
   */
  complete(rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): void
}

/** Records that the system, rather than a client, removed an entry, which explains a later miss (docs/internals/eviction.md). */
export interface Removal {
  /** `expired`: the entry reached its deadline. `evicted`: the shard's leader removed it to free space. */
  readonly cause: 'expired' | 'evicted'
  /** The epoch of the key's slot. */
  readonly slotEpoch: number
  /** The version assigned to the removal itself. */
  readonly version: number
  /** The version that the removed entry had. `deadline` is that entry's expiry time on the log clock in ms, or 0 for no expiry. */
  readonly removedVersion: number
  readonly deadline: number
  readonly key: Uint8Array
}

/** The kind of content stored under a key. A `getOrSet` placeholder is stored as an entry, but appears to users as a miss. */
export type EntryContent = 'nothing' | 'placeholder' | 'value'

/**
 * A change to one entry. Rows that a slot move copies or purges are not reported as changes. `key` and `value` may be views of the log
 * entry's payload.
 */
export interface EntryChange {
  /** `counted`: the value was changed by `incr`, or by a program's `INCR`. `redated`: only the deadline changed. */
  readonly kind: 'set' | 'counted' | 'redated' | 'deleted' | 'expired' | 'evicted'
  readonly key: Uint8Array
  readonly slot: number
  readonly version: number
  /** The tagged value that the key has now; null if it has none. */
  readonly value: Uint8Array | null
  /** The expiry time on the log clock in ms, or 0 for no expiry. */
  readonly deadline: number
  /**
   * The key's previous content, even if it had expired but was not swept yet. If a write replaces such an entry, no separate expiry is
   * reported.
   */
  readonly before: EntryContent
  readonly after: EntryContent
  readonly deadlineBefore: number
  /** Set if `deadlineBefore` is that of a hash's last field, and not the key's own. */
  readonly wasDeadlineOfField?: true
  /** True if this change belongs to the same `transact` as the previous change. */
  readonly joinsPrevious: boolean
}

/** A change of slot ownership: a step of a slot move, or the shard's bootstrap (`found`). */
export interface SlotChange {
  readonly step: MoveStep | 'found'
  readonly move: number
  /** The slots that the shard started serving (`opened`) and stopped serving (`closed`) in this step. Both are empty for `found`. */
  readonly opened: readonly number[]
  readonly closed: readonly number[]
  /** For an `accept` step, the source shard's version counter at the time it froze the slots. */
  readonly sourceVersion: number
}

/** `key` and `tail` may be views of the state's memory, which are valid until `release`. */
export interface RowChange extends RowKey {
  /** Null deletes the row. */
  readonly value: Uint8Array | null
  /** If present, the row's value is `value` followed by these bytes. */
  readonly tail?: Uint8Array
}

/** The data that a checkpoint writes: the rows changed since the previous checkpoint, and the matching header. */
export interface Frozen {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The encoded header: a format number, the clock, `lastVersion`, hashes and counters. */
  readonly machine: Uint8Array
  readonly changes: Iterable<RowChange>
  readonly changeCount: number
}

/**
 * The replicated state of one Raft group. It is deterministic and synchronous, and does no disk I/O. For each log entry, the host calls
 * `prefetch`, reads the requested rows from the store, and calls `apply`. If `scan` is set after `prefetch`, the host runs that scan and
 * calls `prefetch` again. Shards and the meta group implement this interface.
 */
export interface ReplicatedState {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The log clock, in ms (docs/internals/time.md). */
  readonly clock: number
  readonly lastVersion: number
  /**
   * True between two parts of a large log entry. The host then calls `prefetch` and `apply` again with the same entry, and must neither
   * read entries nor freeze. The indexes, the version, the hash and the reports change only with the last part, which also returns the answers.
   */
  readonly isPartlyApplied?: boolean
  /**
   * Returns the keys of the rows that must be fetched before this log entry can be applied, without duplicates. Does not change the state.
   * The payload must stay unmodified until `apply`.
   */
  prefetch(entry: AppliedEntry): readonly RowKey[]
  /** A scan that must run before the latest `prefetch` can determine which rows it needs. Almost always null. */
  readonly scan: RowScan | null
  /**
   * Applies the log entry that follows `appliedIndex`. Returns one array of answers per payload section, in command order.
   *
   * - `rows`: the value for each key that `prefetch` returned, in order (undefined = no row).
   * - `needsAnswers` (default true): if false, the caller ignores the answers, so they need not be built.
   * - `reportsChanges` (default false): if true, a shard fills in its `changes`. For a log entry in parts, only the first call's
   *   value counts, so a listener that starts between two parts misses that entry, and must read the state after it.
   *
   * An invalid command is refused and does not throw. An exception means that an invariant is broken, and stops this replica but never the
   * node.
   */
  apply(
    entry: AppliedEntry,
    rows: readonly (Uint8Array | undefined)[],
    needsAnswers?: boolean,
    reportsChanges?: boolean,
  ): readonly (readonly Answer[])[]
  /** The total size of the active and frozen overlays. The host pauses applying log entries when this size reaches its limit. */
  readonly overlayBytes: number
  /** Freezes the overlay for a checkpoint. Only one overlay can be frozen at a time, and it stays readable until `release`. */
  freeze(): Frozen
  /** Drops the frozen overlay, which is durable in the store now. Its rows may stay in memory as hot entries. */
  release(): void
  /** Returns a hex digest of the state at `appliedIndex`: equal on all replicas (rule 21). */
  stateHash(): string
}
