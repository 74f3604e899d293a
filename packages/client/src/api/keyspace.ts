// A keyspace: a typed view of the keys that share a prefix.
import type { StoredClasses } from '../values/classes.ts'
import type { Codec } from '../values/codec.ts'
import type { BytesAs } from '../values/buffers.ts'
import type { CodecName } from '../values/value.ts'
import type { Collections } from './collections.ts'
import type { Counting } from './counting.ts'
import type { Duration } from './duration.ts'
import type { GetOrSetOptions, LoadContext, Loader } from './get-or-set-options.ts'
import type { Locking } from './lock.ts'
import type {
  Consistency,
  DelOptions,
  GetEntryOptions,
  GetManyOptions,
  Key,
  OperationOptions,
  ReadOptions,
  RetryInvalidations,
  ScanOptions,
  SetManyOptions,
  SetOptions,
  UnconditionalOptions,
  UnconditionalSetOptions,
  UpdateOptions,
} from './options.ts'
import type { ConditionalResult, Entry, Scanned, Updated, Written } from './results.ts'
import type { Tagging } from './tags.ts'
import type { Change, Transacted } from './transact.ts'
import type { Watch, WatchOptions, WatchTarget } from './watch.ts'

/** Options of {@link Cache.keyspace}. */
export interface KeyspaceOptions<Time extends Duration = number> {
  /** How the keyspace's values become bytes. Default: the client's codec. */
  readonly codec?: CodecName | Codec | undefined
  /** Classes whose instances the default codec stores, in addition to the client's `classes`. */
  readonly classes?: StoredClasses | undefined
  /** The type in which binary data in values is returned: `uint8array` or `buffer`. Default: the client's setting. */
  readonly bytes?: BytesAs | undefined
  /**
   * Time to live, in ms, of entries that are written without their own `ttl`. `incr` gives it to a new counter, and leaves an
   * existing counter's time to live alone. Default: entries do not expire.
   */
  readonly ttl?: Time | undefined
  /** The default consistency of the keyspace's reads. Default: the client's setting. */
  readonly consistency?: Consistency | undefined
  /** `false` keeps the keyspace out of the client's near cache, for example if its keys are written about as often as read. Default `true`. */
  readonly near?: boolean | undefined
  /**
   * `true` freezes the objects and arrays of every value that is read. All readers of a key in the near cache then share one value, which
   * saves a copy for each read. A value that contains bytes, a `Date`, a `Map`, a `Set` or an instance is still copied. Default `false`.
   */
  readonly frozen?: boolean | undefined
  /**
   * Tags for all entries of the keyspace, so that invalidating one of them clears it. Untagged entries are then misses, and `update`,
   * `incr` and `transact` cannot write values. Collections and `transaction` refuse the keyspace.
   */
  readonly tags?: readonly string[] | undefined
  /** A key prefix that holds a separate set of tags. The keyspace's prefix is not added to it. Default: the client's setting. */
  readonly tagScope?: string | undefined
  /**
   * Whether the keyspace's failed invalidations and removals are kept and repeated. All of this client's reads obey them. Default: the
   * client's setting, but without its `overflowTag` in another scope.
   */
  readonly retryInvalidations?: RetryInvalidations | undefined
}

/** The operations of {@link Cache} under a key prefix, for values of one type. The type is not checked at run time. */
export interface Keyspace<Value> extends Collections<Value>, Counting, Locking, Tagging {
  /** The prefix that is added to every key. */
  readonly prefix: string
  /** Resolves with the value, or undefined on a miss. */
  get(key: Key, options?: ReadOptions<Duration>): Promise<Value | undefined>
  /** Resolves with the value, its version and when it expires, or undefined on a miss. */
  getEntry(key: Key, options?: GetEntryOptions<Duration>): Promise<Entry<Value> | undefined>
  /** Resolves with true if `get` would find a value, without fetching that value. See {@link Cache.has}. */
  has(key: Key, options?: ReadOptions<Duration>): Promise<boolean>
  /** Writes the value and resolves with its version. Uses the keyspace's `ttl` unless the call specifies its own. */
  set(key: Key, value: Value, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  /** Writes the value if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  set(key: Key, value: Value, options: SetOptions<Duration>): Promise<ConditionalResult<Value>>
  /** Deletes the entry. Resolves with true if there was one. */
  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Deletes the entry if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  del(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  /** Makes the entry expire `ttl` ms from now, keeping its value. Resolves with true if the entry existed. */
  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Sets a new time to live if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  touch(key: Key, ttl: Duration, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  /** Removes the entry's time to live, so that it never expires. Resolves with true if there was an entry. */
  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Removes the time to live if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  persist(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  /** Applies several changes atomically, as {@link Cache.transact} does. */
  transact(
    changes: Iterable<Change<Value, Duration>>,
    options?: OperationOptions<Duration>,
  ): Promise<Transacted>
  /** Reads each key separately, and resolves with the keys that exist. Rejects if any key could not be read. */
  getMany<K extends Key = string>(
    keys: Iterable<K>,
    options?: GetManyOptions<Duration>,
  ): Promise<Map<K, Value>>
  /** Writes each entry separately, with the `ttl` of the call or else of the keyspace. Rejects if a key fails, with `error.results`. */
  setMany<K extends Key = string>(
    entries: Iterable<readonly [K, Value]>,
    options?: SetManyOptions<Duration>,
  ): Promise<Map<K, Written>>
  /** Deletes each key separately. Resolves, per key, with whether it existed. Rejects if a key fails, with `error.results`. */
  delMany<K extends Key = string>(
    keys: Iterable<K>,
    options?: OperationOptions<Duration>,
  ): Promise<Map<K, boolean>>
  /**
   * Deletes all entries of the keyspace without fetching their values, and resolves with their number. It is not atomic: an entry that is
   * written meanwhile may stay. Running loads are not stored, rate limits start over, and held locks stay. If a deletion had to be sent again, the number may include a key that was only being loaded. `timeout` applies to each step.
   * If the call rejects with the outcome `unknown`, some entries may be gone; repeat it (docs/guide/client.md, "Clearing a keyspace").
   */
  clear(options?: OperationOptions<Duration>): Promise<number>
  /** Replaces the value with the result of `change`, and retries if another client wrote first. See {@link Cache.update}. */
  update(
    key: Key,
    change: (value: Value | undefined) => Value | undefined | PromiseLike<Value | undefined>,
    options?: UpdateOptions<Duration>,
  ): Promise<Updated<Value>>
  /** Resolves with the value. On a miss, it calls `loader` and stores the result. See {@link Cache.getOrSet}. */
  getOrSet(key: Key, loader: Loader<Value, LoadContext>, options?: GetOrSetOptions<Duration>): Promise<Value>
  /** Like the above, for a loader that may find nothing. The call then resolves with undefined, and stores nothing. */
  getOrSet(
    key: Key,
    loader: Loader<Value | undefined, LoadContext>,
    options?: GetOrSetOptions<Duration>,
  ): Promise<Value | undefined>
  /** Iterates over the keyspace's entries whose keys begin with `prefix`, by default all. See {@link Cache.scan}. */
  scan(prefix?: string, options?: ScanOptions<Duration>): AsyncGenerator<Scanned<Value>, void, undefined>
  /** Iterates over the keyspace's entries whose keys begin with these bytes. Keys are returned as bytes. */
  scan(
    prefix: Uint8Array,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<Value, Uint8Array>, void, undefined>
  /** Emits each change of a key, or of all keys with a prefix; `{ prefix: '' }` watches the whole keyspace. See {@link Cache.watch}. */
  watch(target: WatchTarget, options?: WatchOptions): Watch<Value>
  /** Watches a binary key or prefix. Keys are emitted as bytes. */
  watch(target: WatchTarget<Uint8Array>, options?: WatchOptions): Watch<Value, Uint8Array>
}
