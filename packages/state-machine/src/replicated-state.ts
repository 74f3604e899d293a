import type { Answer, MoveStep } from '@quorate/protocol'

/** A committed log entry as apply sees it. */
export interface AppliedEntry {
  readonly index: number
  readonly term: number
  readonly type: 'noop' | 'commands' | 'configuration'
  readonly stamp: number
  readonly payload: Uint8Array
}

/** A row as the store sees it; the state machine owns kinds and encodings. */
export interface RowKey {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
}

/** Rows that have to be read in order, as their keys are not known. */
export interface RowScan extends RowKey {
  /** Rows of `kind` and `slot` at or above `key`, the first `limit` of them. */
  readonly limit: number
  /**
   * Takes the rows: all that there are, or `limit`. Ignores them if something happened meanwhile that could have changed them; the caller
   * then asks again. Throws `BadStateError` for an invalid row.
   */
  complete(rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]): void
}

/** An entry that the system removed, not a client: the reason for a later miss (docs/internals/time.md, "Eviction"). */
export interface Removal {
  /** `expired`: its deadline had come. `evicted`: the shard's leader chose it to make room. */
  readonly cause: 'expired' | 'evicted'
  /** The epoch of the key's slot. */
  readonly slotEpoch: number
  /** The version of the removal. */
  readonly version: number
  /** The version of the removed entry, and below its deadline in ms of the log clock; 0 = none. */
  readonly removedVersion: number
  readonly deadline: number
  readonly key: Uint8Array
}

/** What a key holds. A placeholder of `getOrSet` is an entry, but users see a miss. */
export type EntryContent = 'nothing' | 'placeholder' | 'value'

/** A change of one entry. Rows that a move copies or purges are no changes. `key` and `value` may be views of the log entry. */
export interface EntryChange {
  /** `counted`: by `incr`. `redated`: only the deadline has changed. */
  readonly kind: 'set' | 'counted' | 'redated' | 'deleted' | 'expired' | 'evicted'
  readonly key: Uint8Array
  readonly slot: number
  readonly version: number
  /** The tagged value that the key has now; null if it has none. */
  readonly value: Uint8Array | null
  /** Log time, ms; 0 = none. */
  readonly deadline: number
  /** An entry that had expired counts until it is removed: a write that replaces it is the last that is heard of it. */
  readonly before: EntryContent
  readonly after: EntryContent
  readonly deadlineBefore: number
  /** The change before this one belongs to the same `transact`. */
  readonly joinsPrevious: boolean
}

/** A step of a move, or the founding of the shard. */
export interface SlotChange {
  readonly step: MoveStep | 'found'
  readonly move: number
  /** Slots that the step has made the shard serve, and stop serving. Both are empty for `found`. */
  readonly opened: readonly number[]
  readonly closed: readonly number[]
  /** For `accept`: the source's version counter when it had frozen the slots. */
  readonly sourceVersion: number
}

export interface RowChange extends RowKey {
  /** null deletes. */
  readonly value: Uint8Array | null
}

/** What a checkpoint writes: the rows changed since the last one, and the head that belongs to them. */
export interface Frozen {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** Clock, lastVersion, hashes and counters: encoded, with a format number. */
  readonly machine: Uint8Array
  readonly changes: Iterable<RowChange>
  readonly changeCount: number
}

/**
 * The replicated state of one group: deterministic, synchronous, without a disk. For each log entry the host calls `prefetch`, reads the
 * rows that it names from the store, and calls `apply`. If `scan` is set after `prefetch`, the host carries out that scan and calls
 * `prefetch` once more. Shards and the meta group implement this interface.
 */
export interface ReplicatedState {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The log clock, ms (docs/internals/time.md). */
  readonly clock: number
  readonly lastVersion: number
  /**
   * Returns the rows that `apply` of this log entry needs and memory does not hold, each once. Changes no state. The payload must stay
   * unchanged until `apply`.
   */
  prefetch(entry: AppliedEntry): readonly RowKey[]
  /** The scan that the newest `prefetch` needs before it can name its rows; null almost always. */
  readonly scan: RowScan | null
  /**
   * Applies the log entry after `appliedIndex`. `rows` are the values of `prefetch`'s keys in order (undefined = no row). Returns, for
   * each section of the payload in order, the answers to its commands in order. A bad command is no error, but gets a verdict. If `apply`
   * throws, an invariant is broken: that stops this replica, never the node. With `needsAnswers` false (default true) the answers are not
   * read, and need not be made. With `reportsChanges` (default false) a shard lists its `changes`.
   */
  apply(
    entry: AppliedEntry,
    rows: readonly (Uint8Array | undefined)[],
    needsAnswers?: boolean,
    reportsChanges?: boolean,
  ): readonly (readonly Answer[])[]
  /** Bytes of changed entries in memory, active and frozen. The host pauses apply at its limit. */
  readonly overlayBytes: number
  /** Freezes the overlay for a checkpoint. At most one is frozen; it stays readable until `release`. */
  freeze(): Frozen
  /** Drops the frozen overlay, which is durable in the store now. Its rows may stay in memory as hot entries. */
  release(): void
  /** Returns a hex digest of the state at `appliedIndex`: equal on all replicas (rule 21). */
  stateHash(): string
}
