// The names of the client's options and events. The compiler refuses a list that has more or fewer names than the types.
import type { Admin, ApplyOptions, SettledOptions } from './admin.ts'
import type { ClientEvents } from './cluster.ts'
import type { GetOrSetOptions } from './get-or-set-options.ts'
import type { KeyspaceOptions } from './keyspace.ts'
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
import type { Change } from './transaction.ts'
import type { WatchOptions } from './watch.ts'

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
  | SetManyOptions
  | SetOptions
  | SettledOptions
  | UpdateOptions
  | WatchOptions

const namesOf = <Union>(names: Record<NameOf<Union>, true>): ReadonlySet<string> =>
  new Set(Object.keys(names))

/** All calls have one list, because a program may pass one object to several calls. */
export const CALL_OPTIONS: ReadonlySet<string> = namesOf<CallOptions>({
  ttl: true,
  tags: true,
  timeout: true,
  signal: true,
  observer: true,
  allowLarge: true,
  allowStale: true,
  attempts: true,
  awayAfter: true,
  basis: true,
  bytes: true,
  classes: true,
  codec: true,
  consistency: true,
  cost: true,
  current: true,
  cursor: true,
  evict: true,
  frozen: true,
  holder: true,
  ifAbsent: true,
  ifPresent: true,
  ifVersion: true,
  keepLoading: true,
  key: true,
  lease: true,
  limit: true,
  lost: true,
  max: true,
  maxAge: true,
  near: true,
  onProgress: true,
  onUnreadable: true,
  op: true,
  renewals: true,
  retryInvalidations: true,
  since: true,
  slots: true,
  stale: true,
  staleIfError: true,
  staleWhileRevalidate: true,
  tagScope: true,
  value: true,
  whenAway: true,
  window: true,
})

export const CONNECT_OPTIONS: ReadonlySet<string> = namesOf<ConnectOptions>({
  bytes: true,
  classes: true,
  codec: true,
  consistency: true,
  lazy: true,
  nearCacheBytes: true,
  observer: true,
  retryInvalidations: true,
  runtime: true,
  tagScope: true,
  timeout: true,
  tls: true,
  token: true,
})

export const KEYSPACE_OPTIONS: ReadonlySet<string> = namesOf<KeyspaceOptions>({
  ttl: true,
  tags: true,
  bytes: true,
  classes: true,
  codec: true,
  consistency: true,
  frozen: true,
  near: true,
  retryInvalidations: true,
  tagScope: true,
})

export const EVENTS: ReadonlySet<string> = namesOf<ClientEvents>({
  away: true,
  back: true,
  close: true,
  error: true,
  leader: true,
  ready: true,
  reconnecting: true,
  replaced: true,
  topology: true,
})
