export { openStorage } from './open-storage.ts'
export { ACCEPT_LOSS_FILE } from './accept-loss.ts'
export type { DirectoryUsage } from './directory-usage.ts'
export { failureCode, isDiskFullError, StorageRefusedError } from './failure.ts'
export { type InspectedStorage, inspectStorage, peekFile } from './inspect-storage.ts'
export {
  DamageError,
  type LogPosition,
  type LogStats,
  type RecoveredReplica,
  type WriteAheadLog,
} from './log/log.ts'
export { beginLogAt } from './log/begin-log-at.ts'
export { durationBoundsMs, DurationHistogram, type Durations } from './log/duration-histogram.ts'
export type { CompactionPoint, LogEntry, LogRecord, ReplicaKey } from './log/record.ts'
export {
  createLevelStateStore,
  type LevelStateStoreOptions,
  openLevelStateStore,
} from './state/leveldb/store.ts'
export {
  createMemoryStateWorld,
  type MemoryLatency,
  type MemoryStateWorld,
  type MemoryStateWorldOptions,
} from './state/memory/world.ts'
export {
  type CollectionGoal,
  DamagedRowError,
  type OpenStateStore,
  type ReplicaCheckpoint,
  type ReplicaHead,
  type RowWalk,
  type StateChange,
  type StateRow,
  type StateSnapshot,
  type StateStore,
  StoreFailedError,
  type WalkResult,
  WRITE_BUFFER_BYTES_MIN,
} from './state/state-store.ts'
export type { ValueFileSizes } from './state/value-files/value-files.ts'
export type { DirectoryFormat, DirectoryIdentity, Storage, StorageOptions } from './storage.ts'
