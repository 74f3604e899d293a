// The package's entry point. `connect` resolves with a `Client`.
export type { Admin, AdminOptions, ApplyOptions, Grant, SettledOptions } from './api/admin.ts'
export type { Cache, Client, RedisDatabase } from './api/cache.ts'
export type { ClientEvents, Health, Listener, NodeReport, ShardHealth, TopologyView } from './api/cluster.ts'
export type {
  CollectionOf,
  CollectionOptions,
  Collections,
  Hash,
  InTransaction,
  List,
  MemberWithScore,
  RankOptions,
  ScoreRangeOptions,
  SortedSet,
  StringSet,
  ValueCollectionOptions,
} from './api/collections.ts'
export { type Duration, durationMs } from './api/duration.ts'
export type {
  GetOrSetOptions,
  GetOrSetOutcome,
  LoadContext,
  Loader,
  LoaderContext,
  WhenAway,
} from './api/get-or-set-options.ts'
export type { Keyspace, KeyspaceOptions } from './api/keyspace.ts'
export type { LimitOptions, LimitResult } from './api/limit.ts'
export type { LeadOptions, Lock, LockContext, LockedWork, Locking, LockOptions } from './api/lock.ts'
export type {
  CloseOptions,
  ConnectOptions,
  Consistency,
  DelOptions,
  GetEntryOptions,
  GetManyOptions,
  IncrOptions,
  Key,
  Moment,
  OperationEvent,
  OperationOptions,
  ReadOptions,
  RetryInvalidations,
  ScanOptions,
  SetManyOptions,
  SetOptions,
  TagOptions,
  TtlOption,
  UnconditionalOptions,
  UnconditionalSetOptions,
  UnreadableOption,
  UpdateOptions,
} from './api/options.ts'
export type { InvalidateOptions, Tagging } from './api/tags.ts'
export type { Change, ChangeCondition, Transacted } from './api/transact.ts'
export type { Transaction, TransactionFunction, TransactionSetOptions } from './api/transaction.ts'
export type { ConditionalResult, Entry, Scanned, Updated, Written } from './api/results.ts'
export type { Watch, WatchEvent, WatchOptions, WatchTarget } from './api/watch.ts'
export { FOR_ADAPTER } from './api/for-adapter.ts'
export { isWriteRefused } from './calls/failures.ts'
export { connect } from './connect/connect.ts'
export { recountRead, uncounted } from './observe/recount.ts'
export type { CallTrace, CollectionMethod, CommandTrace, RetryTrace } from './observe/traces.ts'
export type { PemSource, TlsOptions } from '@quorate/runtime'
export type { ClientRuntime } from './runtime.ts'
export type { StoredClass, StoredClasses, TypedArrayClass } from './values/classes.ts'
export type { Codec } from './values/codec.ts'
export { compressed } from './values/compressed.ts'
export type { BytesAs } from './values/buffers.ts'
export { type CodecName, resolveCodec } from './values/value.ts'
export {
  type ClusterView,
  type Copies,
  type ErrorCode,
  type EvictionPolicy,
  type Labels,
  type MoveReason,
  type MoveView,
  type NodeView,
  type Outcome,
  type PlanChange,
  type RedisSettings,
  type Right,
  QuorateError,
  type ShardMap,
} from '@quorate/protocol'
