// The replicated state of a shard, as its host sees it.
import type { ScanSection, SlotDigest, Victim } from '@quorate/protocol'
import type { LockChange } from './apply/lock-change.ts'
import type { ColdScan } from './eviction/cold-cursor.ts'
import type { KeySeed } from './entries/key-hash.ts'
import type { ReadStep, ReadTicket } from './reads/shard-read.ts'
import type { CopyRequest, CopyStep, CopyTicket } from './reads/shard-copy.ts'
import type { ScanStep, ScanTicket, WalkedEntries } from './reads/shard-scan.ts'
import type { EntryChange, Removal, ReplicatedState, RowScan, SlotChange } from './replicated-state.ts'
import type { SlotOwner, SlotState } from './slots/slot-owner.ts'
import type { ShardCounts } from './shard-counts.ts'

export interface ShardState extends ReplicatedState {
  readonly group: number
  readonly stats: ShardStats
  /** The version of the newest change. Each change of an entry takes the next one; a slot that comes from another shard may raise it. */
  readonly lastVersion: number
  /** Encoded bytes of all stored answers: at `limits.storedAnswersBytesPerShard` the leader admits no more writes. */
  readonly storedAnswerBytes: number
  /** When the first entry expires, ms; null if none does; `unknown` until `lookAhead` is carried out. */
  readonly earliestDeadline: number | null | 'unknown'
  /** Returns the scan that reveals `earliestDeadline`; null if that is known. */
  lookAhead(): RowScan | null
  /** Entries that the newest `apply` removed by itself, in order. */
  readonly removals: readonly Removal[]
  /** Locks that the newest `apply` made, changed or removed, in order, also in slots that are not served. */
  readonly lockChanges: readonly LockChange[]
  /** Grows whenever slots begin or cease to be served here. No part of the replicated state. */
  readonly slotSteps: number
  /** Returns the slots that hold pinned entries, whatever their state, ascending. */
  pinnedSlots(): readonly number[]
  /** All changes of the newest `apply`, in the order of versions, if it was asked to report them. Copy what you keep. */
  readonly changes: readonly EntryChange[]
  /** What the newest `apply` did to the slots; null if it had no such section. */
  readonly slotChange: SlotChange | null
  /**
   * Counts since this object was made, which are no part of the replicated state: keys that reads found and did not find, entries that
   * `evict` and `sweep` removed.
   */
  readonly counts: Readonly<ShardCounts>
  /**
   * Returns entries in memory to evict, worth about `bytes`, at most `count`. Each call looks at a limited number of entries, so it may
   * return fewer, or none many times. Null if it has looked at all of them, and none can go.
   */
  chooseVictims(bytes: number, count: number): readonly Victim[] | null
  /** Bytes of clean entries in memory, which the store holds, too. */
  readonly hotBytes: number
  /**
   * Drops clean entries from memory for a millisecond, as `hotBytesMax` has become lower. Returns true if it did: there may be more.
   */
  shrinkCache(): boolean
  /** Returns a scan of the store that finds victims unknown to memory: the next ones in (slot, key) order, round and round. */
  scanCold(): ColdScan | null
  /**
   * Reads up to 1,000 keys at log time `t` (ms), in order. Returns the answers, the rows that the store must provide, or that the log
   * clock has to reach `t` first. An answer is a hit, a miss (`entry`, `absent`) or refused `MOVED`, with its position (slot epoch,
   * lastVersion, t). That `t` is never below the log clock: the answer shows what has not expired at `t`.
   */
  beginRead(keys: readonly Uint8Array[], t: number): ReadStep
  /**
   * Continues with the values of the step's rows in order (undefined = no row). Returns the answers, or asks again if something happened
   * meanwhile that could change them (rule 27). Throws `BadStateError` for an invalid row.
   */
  completeRead(ticket: ReadTicket, rows: readonly (Uint8Array | undefined)[]): ReadStep
  /**
   * Begins the next page of a scan at log time `t` (ms): `page`, or refused `MOVED` if the first of its slots is not served here. A page
   * ends before any other slot that is not.
   */
  beginScan(section: ScanSection, t: number): ScanStep
  /** Returns the page, or asks again (rule 27). Throws `BadStateError` for an invalid row. */
  completeScan(ticket: ScanTicket, walked: WalkedEntries): ScanStep
  /** Returns who owns a slot, as this shard's log has it up to `appliedIndex`. */
  slotOwner(slot: number): SlotOwner
  /** What a slot holds, whatever its state: its seal, and `bytes` as in `stats`. */
  slotContent(slot: number): SlotDigest & { readonly bytes: number }
  /** The mark of near caches: a leader up to `appliedIndex` may have let clients remember keys (docs/internals/near-cache.md). */
  readonly isTracked: boolean
  /** Somebody watches the shard, or did lately, so its replicas keep their recent changes (docs/internals/watch.md). */
  readonly isWatched: boolean
  /** How many slots are `gone`: other shards have them, or are about to, and their rows are still here. */
  readonly goneSlots: number
  /** Returns all slots that have left, or come, together with this one, ascending. */
  slotsWithSameOwner(slot: number): readonly number[]
  /** Returns all slots in this state, ascending. */
  slotsIn(state: SlotState): readonly number[]
  /** Begins the next page of a copy of slots, whatever their state. */
  beginCopy(request: CopyRequest): CopyStep
  /** Returns the page, or asks again (rule 27). Throws `BadStateError` for an invalid row. */
  completeCopy(ticket: CopyTicket, walked: WalkedEntries): CopyStep
}

export interface ShardStats {
  /** Slots in state `owned`. */
  readonly slots: number
  /** Entries in slots that are served. */
  readonly keys: number
  /** Key + value + ENTRY_OVERHEAD_BYTES, summed over these entries. */
  readonly bytes: number
  /** The part of `bytes` that was written with `evict: false`. */
  readonly pinnedBytes: number
  /** As `bytes`, in slots that are not served: on their way to this shard, or away from it. */
  readonly unservedBytes: number
  readonly sessions: number
}

export interface ShardStateOptions {
  /**
   * Bytes of clean entries kept in memory. Default 64 MiB. A function is asked each time; `shrinkCache` follows where it says less than before. No
   * influence on replicated state.
   */
  readonly hotBytesMax?: number | (() => number)
  /**
   * A secret of the process, which places keys in memory. Default 0 and 0; a host that lets others choose keys passes a random one. No
   * influence on replicated state.
   */
  readonly keySeed?: KeySeed
  /** Deadlines kept in memory. Default 4096. No influence on replicated state. */
  readonly deadlineWindow?: number
}

/** The content of a replica's newest checkpoint. */
export interface ShardCheckpoint {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** `Frozen.machine` as it was written. */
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
