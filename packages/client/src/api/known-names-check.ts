// Fails to compile if a list in known-names.ts has more or fewer names than its type. The lists cannot import the types themselves,
// because the modules of those types use the lists.
import type { Admin, ApplyOptions, SettledOptions } from './admin.ts'
import type { ClientEvents } from './cluster.ts'
import type { ScoreRangeOptions, ValueCollectionOptions } from './collections.ts'
import type { GetOrSetOptions } from './get-or-set-options.ts'
import type { KeyspaceOptions } from './keyspace.ts'
import type {
  CALL_OPTION_NAMES,
  CONNECT_OPTION_NAMES,
  EVENT_NAMES,
  KEYSPACE_OPTION_NAMES,
  RANGE_OPTION_NAMES,
} from './known-names.ts'
import type { LimitOptions } from './limit.ts'
import type { LockOptions } from './lock.ts'
import type {
  CloseOptions,
  ConnectOptions,
  DelOptions,
  GetEntryOptions,
  GetManyOptions,
  IncrOptions,
  ScanOptions,
  SetManyOptions,
  SetOptions,
  UpdateOptions,
} from './options.ts'
import type { InvalidateOptions } from './tags.ts'
import type { Change } from './transact.ts'
import type { WatchOptions, WatchTarget } from './watch.ts'

type NameOf<Union> = Union extends unknown ? keyof Union : never

type CallOptions =
  | ApplyOptions
  | Change
  | CloseOptions
  | DelOptions
  | GetEntryOptions
  | GetManyOptions
  | GetOrSetOptions
  | IncrOptions
  | InvalidateOptions
  | KeyspaceOptions
  | LimitOptions
  | LockOptions
  | Parameters<Admin['removeNode']>[1]
  | ScanOptions
  | ScoreRangeOptions
  | SetManyOptions
  | SetOptions
  | SettledOptions
  | UpdateOptions
  | ValueCollectionOptions
  | WatchOptions
  | WatchTarget

type Difference<List extends readonly string[], Union> =
  | Exclude<List[number], NameOf<Union>>
  | Exclude<NameOf<Union>, List[number]>

type MustBeEmpty<Names extends never> = Names

export type Mismatches = [
  MustBeEmpty<Difference<[...typeof CALL_OPTION_NAMES, ...typeof RANGE_OPTION_NAMES], CallOptions>>,
  MustBeEmpty<Difference<typeof CONNECT_OPTION_NAMES, ConnectOptions>>,
  MustBeEmpty<Difference<typeof KEYSPACE_OPTION_NAMES, KeyspaceOptions>>,
  MustBeEmpty<Difference<typeof EVENT_NAMES, ClientEvents>>,
]
