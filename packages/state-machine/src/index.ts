export { BadStateError } from './rows/bad-state-error.ts'
export { BrokenInvariantError } from './assert.ts'
export { ENTRY_OVERHEAD_BYTES, entryBytesOfRow, isExpired } from './entries/entry.ts'
export { type KeySeed, keySeedOf } from './entries/key-hash.ts'
export type {
  AppliedEntry,
  EntryChange,
  Frozen,
  Removal,
  ReplicatedState,
  RowChange,
  RowKey,
  RowScan,
  SlotChange,
} from './replicated-state.ts'
export { rowKind } from './rows/row-kind.ts'
export { createScrub, type Scrub } from './scrub.ts'
export { FrozenEntries, type RowPosition } from './frozen-entries.ts'
export type { ReadStep, ReadTicket } from './reads/shard-read.ts'
export type { CopyPageEntry, CopiedPage, CopyRequest, CopyStep, CopyTicket } from './reads/shard-copy.ts'
export type { EntryWalk, ScanStep, ScanTicket, WalkedEntries } from './reads/shard-scan.ts'
export type { Flush } from './slots/flushes.ts'
export { isServed, type SlotOwner, type SlotState } from './slots/slot-owner.ts'
export { awaitsReconciliation } from './slots/slot-steps.ts'
export { ChunkPool } from './entries/chunk-pool.ts'
export { VictimBatch } from './eviction/victim-batch.ts'
export type { DatabaseHand, DatabaseRules } from './eviction/database-hand.ts'
export { EVICTION_SLACK } from './eviction/s3-fifo.ts'
export type { VictimRequest } from './eviction/victim-batch.ts'
export { HOT_BYTES_MAX } from './shard-machine.ts'
export { createShardState, restoreShardState } from './create-shard-state.ts'
export type {
  CheckpointRow,
  ShardCheckpoint,
  ShardState,
  ShardStateOptions,
  ShardStats,
} from './shard-state.ts'
export { type ShardCounts, zeroShardCounts } from './shard-counts.ts'
export { keyName, keyFromName } from './entries/key-name.ts'
export type { LockChange } from './apply/lock-change.ts'
export { PendingAttempts } from './programs/pending-attempts.ts'
export type { ProgramRows } from './programs/program-rows.ts'
export type { ProgramSessions } from './programs/program-sessions.ts'
export type { GarbageCandidate } from './apply/collection-change.ts'
export { KEPT_FRACTION } from './eviction/kept-entries.ts'
export { levelOfMachineHeader } from './machine-header.ts'
export { levelOfRow } from './row-level.ts'
export { sizeWithPages } from './entries/entry-sizes.ts'
export { HASHES } from './entries/record-index.ts'
export type { AccessKind } from './reads/read-state.ts'
