// The replicated state of a shard, as its host sees it.
import type { ScanSection, SlotDigest } from '@quorate/protocol'
import type { GarbageCandidate } from './apply/collection-change.ts'
import type { LockChange } from './apply/lock-change.ts'
import type { ChunkPool } from './entries/chunk-pool.ts'
import type { VictimSearch } from './eviction/victim-search.ts'
import type { AccessListener } from './reads/read-state.ts'
import type { ShardCache } from './shard-cache.ts'
import type { KeySeed } from './entries/key-hash.ts'
import type { PendingAttempts } from './programs/pending-attempts.ts'
import type { ProgramRows } from './programs/program-rows.ts'
import type { ProgramSessions } from './programs/program-sessions.ts'
import type { ReadStep, ReadTicket } from './reads/shard-read.ts'
import type { CopyRequest, CopyStep, CopyTicket } from './reads/shard-copy.ts'
import type { ScanStep, ScanTicket, SearchBudget, WalkedEntries } from './reads/shard-scan.ts'
import type { EntryChange, Removal, ReplicatedState, RowScan, SlotChange } from './replicated-state.ts'
import type { Flushes } from './slots/flushes.ts'
import type { SlotOwner, SlotState } from './slots/slot-owner.ts'
import type { ShardCounts } from './shard-counts.ts'

export interface ShardState extends ReplicatedState {
  readonly group: number
  readonly isPartlyApplied: boolean
  readonly stats: ShardStats
  /**
   * The version of the latest change. Each change to an entry increments it, and a slot arriving from another shard may raise it further.
   */
  readonly lastVersion: number
  /** `lastVersion` before the log entry that was applied last. */
  readonly versionBeforeEntry: number
  /**
   * The total encoded size of all stored answers. The leader stops admitting writes when it reaches `limits.storedAnswersBytesPerShard`.
   */
  readonly storedAnswerBytes: number
  /** When the next entry expires, in ms. Null if no entry has a deadline, or `unknown` until the scan from `lookAhead` has run. */
  readonly earliestDeadline: number | null | 'unknown'
  /** Returns a time before which at most `count` of the present entries expire. `earliestDeadline` must be known. */
  deadlineAfter(count: number): number
  /** Returns the store scan needed to determine `earliestDeadline`, or null if the deadline is already known. */
  lookAhead(): RowScan | null
  /** The entries that the latest `apply` expired or evicted, in order. */
  readonly removals: readonly Removal[]
  /** The locks that the latest `apply` created, changed or removed, in order. Includes locks in slots that are not served. */
  readonly lockChanges: readonly LockChange[]
  /** The collections whose pages may have become garbage in the latest `apply`. */
  readonly garbageCandidates: readonly GarbageCandidate[]
  /** The prefixes of the databases that the latest `apply` flushed. `changes` has nothing about their entries. */
  readonly flushedPrefixes: readonly Uint8Array[]
  /** The flushes whose entries are not all freed yet. `stats` and the totals of slots still include those entries. */
  readonly flushes: Pick<Flushes, 'isEmpty' | 'all' | 'of' | 'hides'>
  /** True once the shard has held a paged collection. While it is false, the leader need not search for garbage. */
  readonly hasHadPages: boolean
  /** Increases whenever this shard starts or stops serving slots. Not part of the replicated state. */
  readonly slotSteps: number
  /** Returns the part of `stats.pinnedBytes` that is in this slot. */
  pinnedBytesIn(slot: number): number
  /** Visits each served slot that holds entries, with its part of `stats.bytes`. */
  forEachSlotSize(visit: (slot: number, bytes: number) => void): void
  /** Returns the keys of the locks that the loader has found since the last call. Call it before the next `apply`, which may remove one. */
  takeLoadedLocks(): readonly Uint8Array[]
  /** All changes made by the latest `apply`, in version order, if `reportsChanges` was set. Copy any keys or values that you keep. */
  readonly changes: readonly EntryChange[]
  /** The changes of collections' pages and owner records, which `changes` leaves out. */
  readonly pageChanges: readonly EntryChange[]
  /** The change of slot ownership made by the latest `apply`, or null if there was no such change. */
  readonly slotChange: SlotChange | null
  /** Counters of read hits, read misses, evictions and expiries since this object was created. Not part of the replicated state. */
  readonly counts: Readonly<ShardCounts>
  /** If set, it learns the key of each hit and miss in `counts`, and of each write of a program. Not part of the replicated state. */
  onAccess: AccessListener | null
  /** The entries in memory. Not part of the replicated state. */
  readonly cache: ShardCache
  /** Chooses entries to evict. Not part of the replicated state. */
  readonly eviction: Pick<
    VictimSearch,
    'begin' | 'setUsage' | 'beginWarmUp' | 'handOf' | 'keptBytes' | 'keptBytesIn'
  >
  /**
   * Starts reading up to 1,000 keys at log time `t` (in ms). Returns one of:
   * - the answers, in the order of `keys`;
   * - a request for rows from the store;
   * - a request to advance the log clock to `t` first.
   *
   * Each answer is a hit (`entry`), a miss (`absent`) or a `MOVED` refusal, and has a position (slot epoch, lastVersion, t). The position's
   * `t` is the time at which expiry was evaluated, and is never below the log clock.
   */
  beginRead(keys: readonly Uint8Array[], t: number, isInternal?: boolean): ReadStep
  /**
   * Continues a read with the fetched rows, in request order (undefined = no row). Returns the answers, or requests the rows again if they
   * may have become stale (rule 27). Throws `BadStateError` on an invalid row.
   */
  completeRead(ticket: ReadTicket, rows: readonly (Uint8Array | undefined)[]): ReadStep
  /**
   * Starts reading the next page of a scan at log time `t` (in ms). The answer is a `page`, or a `MOVED` refusal if this shard does not
   * serve the first slot. If a later slot is not served, the page ends before that slot. Only a key scan with a budget can search memory.
   */
  beginScan(section: ScanSection, t: number, budget?: SearchBudget): ScanStep
  /** Returns the page, or requests the rows again if they may have become stale (rule 27). Throws `BadStateError` on an invalid row. */
  completeScan(ticket: ScanTicket, walked: WalkedEntries): ScanStep
  /** Starts the reads of one read-only program, or of one batch of programs. */
  programRows(): ProgramRows
  /** Starts checking the attempts of programs for the next log entry, which will have this stamp and follow the `unapplied` attempts. */
  programSessions(stamp: number, unapplied: () => PendingAttempts[]): ProgramSessions
  /** Returns the slot's ownership state according to this shard's log, as of `appliedIndex`. */
  slotOwner(slot: number): SlotOwner
  /** Returns the digest and size of a slot's entries, whether or not the slot is served. `bytes` is computed as in `stats`. */
  slotContent(slot: number): SlotDigest & { readonly bytes: number }
  /** True if, as of `appliedIndex`, a leader may have allowed clients to keep keys in their near caches (docs/internals/near-cache.md). */
  readonly isTracked: boolean
  /**
   * True if a client is watching the shard or did so recently, in which case the replicas retain their recent changes
   * (docs/internals/watch.md).
   */
  readonly isWatched: boolean
  /** The epoch of the newest plan in which a leader has seen the cache's policy `noeviction`, or 0. Invariant: it never decreases. */
  readonly noevictionEpoch: number
  /** The number of slots in state `gone`. Other shards own these slots or soon will, but this shard has not purged their rows yet. */
  readonly goneSlots: number
  /** Returns all slots that left or arrived together with `slot`, in ascending order. */
  slotsWithSameOwner(slot: number): readonly number[]
  /** Returns all slots in the given state, in ascending order. */
  slotsIn(state: SlotState): readonly number[]
  /** Starts reading the next page of a slot copy, whether or not the slots are served. */
  beginCopy(request: CopyRequest): CopyStep
  /** Returns the page, or requests the rows again if they may have become stale (rule 27). Throws `BadStateError` on an invalid row. */
  completeCopy(ticket: CopyTicket, walked: WalkedEntries): CopyStep
}

export interface ShardStats {
  /** The number of slots in state `owned`. */
  readonly slots: number
  /** The number of entries in served slots. */
  readonly keys: number
  /** The total size of the entries in served slots, each counted as key + value + ENTRY_OVERHEAD_BYTES. */
  readonly bytes: number
  /** The part of `bytes` that was written with `evict: false`. */
  readonly pinnedBytes: number
  /** Like `bytes`, but for slots that are not served because they are moving to or from this shard. */
  readonly unservedBytes: number
  readonly sessions: number
}

export interface ShardStateOptions {
  /**
   * The size limit of the in-memory cache of clean entries. Default: 64 MiB. Does not affect the replicated state.
   *
   * For a limit that can change, pass a function, which is called on every use. The host must call `cache.trim` when the limit decreases.
   */
  readonly hotBytesMax?: number | (() => number)
  /** Memory that several shards share. The host must call `cache.clear` when it discards such a state. */
  readonly chunkPool?: ChunkPool
  /**
   * The process's secret seed for the in-memory hash tables. Default: all zeros. A host that accepts keys from clients should pass a random
   * seed. Does not affect the replicated state.
   */
  readonly keySeed?: KeySeed
  /** The number of deadlines kept in memory. Default: 4096. Does not affect the replicated state. */
  readonly deadlineWindow?: number
}

/** The content of a replica's newest checkpoint. */
export interface ShardCheckpoint {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The checkpoint's encoded header, exactly as `freeze` returned it in `Frozen.machine`. */
  readonly machine: Uint8Array
  /** All rows of kinds `ownership`, `slot` and `session`; entries and deadlines stay in the store. */
  readonly rows: Iterable<CheckpointRow>
}

export interface CheckpointRow {
  readonly kind: number
  readonly slot: number
  readonly key: Uint8Array
  readonly value: Uint8Array
}
