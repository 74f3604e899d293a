// The public interface of the cache.
import type { ShardMap } from '@quorate/protocol'
import type { Admin } from './admin.ts'
import type { ClientEvents, Health, Listener, NodeReport, TopologyView } from './cluster.ts'
import type { Collections } from './collections.ts'
import type { Counting } from './counting.ts'
import type { Duration } from './duration.ts'
import type { GetOrSetOptions, LoadContext, Loader } from './get-or-set-options.ts'
import type { Keyspace, KeyspaceOptions } from './keyspace.ts'
import type { Locking } from './lock.ts'
import type {
  CloseOptions,
  DelOptions,
  GetEntryOptions,
  GetManyOptions,
  Key,
  OperationOptions,
  ReadOptions,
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
import type { TransactionFunction } from './transaction.ts'

// Declares the types for `await using` exactly as `@types/node` does, so that programs without that package also compile.
declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol
  }
  interface AsyncDisposable {
    [Symbol.asyncDispose](): PromiseLike<void>
  }
}

/**
 * A client of one cluster. Every operation ends by its deadline, and is linearizable unless you request a stale read. A failed operation
 * rejects with a `QuorateError`. If its `outcome` is `not-done`, the operation never takes effect; if it is `unknown`, the operation may
 * have happened (docs/guide/consistency.md, "Outcomes"). A failed read is always `not-done`.
 */
export interface Cache extends AsyncDisposable, Collections, Counting, Locking, Tagging {
  /** Administers the cluster: drains and removes nodes, sets the number of copies, and manages tokens. */
  readonly admin: Admin
  /** Resolves with the value, or undefined on a miss. */
  get<Value = unknown>(key: Key, options?: ReadOptions<Duration>): Promise<Value | undefined>
  /** Resolves with the value, its version and when it expires, or undefined on a miss. */
  getEntry<Value = unknown>(key: Key, options?: GetEntryOptions<Duration>): Promise<Entry<Value> | undefined>
  /**
   * Resolves with true if `get` would find a value, without fetching or decoding that value. An expired or invalidated entry is missing,
   * and so is a key that `getOrSet` is still loading. An undecodable value or a Redis collection exists. Hit rates, eviction, observers and
   * traces count the call as a `get`.
   */
  has(key: Key, options?: ReadOptions<Duration>): Promise<boolean>
  /**
   * Writes the value and resolves with its version. The entry expires after `ttl`. Without a `ttl` it stays until it is deleted or evicted,
   * even if the key had a time to live before. Rejects with `VALUE_INVALID` if the codec could not restore the value exactly, and with
   * `VALUE_TOO_LARGE` above 16 MiB.
   */
  set(key: Key, value: unknown, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  /**
   * Writes the value if the condition (`ifVersion`, `ifAbsent` or `ifPresent`) holds. Otherwise the promise still resolves: `applied` is
   * false, and the result has the current entry. An entry that `get` misses, such as an invalidated one, is missing for the condition too.
   */
  set<Value = unknown>(
    key: Key,
    value: Value,
    options: SetOptions<Duration>,
  ): Promise<ConditionalResult<Value>>
  /**
   * Deletes the entry. Resolves with true if there was one. If the cluster is away, the call rejects, and the client repeats it for a value
   * of `getOrSet` or Keyv (docs/guide/tags.md, "When an invalidation fails").
   */
  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Deletes the entry if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  del<Value = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  /**
   * Makes the entry expire `ttl` ms from now. The entry keeps its value and gets a new version. Resolves with true if there was an entry.
   * Rejects with `ARGUMENT_INVALID` for a `ttl` that `set` would refuse.
   */
  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Sets a new time to live if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  touch<Value = unknown>(
    key: Key,
    ttl: Duration,
    options: DelOptions<Duration>,
  ): Promise<ConditionalResult<Value>>
  /** Removes the entry's time to live, so that it never expires. Resolves with true if there was an entry. */
  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  /** Removes the time to live if the condition holds. Otherwise `applied` is false, and the result has the current entry. */
  persist<Value = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  /**
   * Applies several changes atomically, for example `[{ op: 'set', key, value }, { op: 'del', key: other, ifVersion }]`. If a condition
   * fails, nothing changes and `applied` is false. The keys must share a slot, so give them the same hash tag, as in `{user7}name`. Rejects
   * with `ARGUMENT_INVALID` if they do not. To write what depends on a read, use `transaction`.
   */
  transact(
    changes: Iterable<Change<unknown, Duration>>,
    options?: OperationOptions<Duration>,
  ): Promise<Transacted>
  /**
   * Runs `fn`, applies its writes atomically, and resolves with its result. Transactions are strictly serializable: if a key that `fn` has
   * read changes first, `fn` starts over, until `timeout` ends. All keys must share a slot, as those of a database do.
   *
   * If `fn` throws, nothing is written, and the call rejects with that error. If the commit may have been applied, the call rejects with
   * the outcome `unknown`, and `fn` does not run again. Every other failure is `not-done`.
   */
  transaction<Result>(fn: TransactionFunction<Result>, options?: OperationOptions<Duration>): Promise<Result>
  /**
   * Reads any number of keys within one `timeout`, and resolves with the keys that exist. Each key is read separately, so the result is not
   * a snapshot. Rejects if any key could not be read.
   */
  getMany<Value = unknown, K extends Key = string>(
    keys: Iterable<K>,
    options?: GetManyOptions<Duration>,
  ): Promise<Map<K, Value>>
  /**
   * Writes each entry separately, and resolves with the result of each key. One `timeout` covers all writes; those that were not sent by
   * then fail with `TIMEOUT`, `not-done`.
   * @throws QuorateError if a key has failed, once all keys have ended. `error.results` has the result or the error of each key.
   */
  setMany<K extends Key = string>(
    entries: Iterable<readonly [K, unknown]>,
    options?: SetManyOptions<Duration>,
  ): Promise<Map<K, Written>>
  /** Returns the newest shard map that this client knows: which shard has each slot, and which nodes host each shard. */
  shardMap(): ShardMap
  /**
   * Iterates over the entries whose keys begin with `prefix`, by default all: `for await (const { key, value } of cache.scan('user:'))`.
   * The client reads pages, and each page is linearizable. An entry that does not change during the scan appears exactly once; an entry
   * that changes appears once or not at all (docs/guide/consistency.md, "Scans"). Keys with the same hash tag or database appear in byte order, others
   * in no particular order. The entries of the Redis databases are left out: use `database(n).scan()`.
   * @throws QuorateError `KEY_INVALID` or `ARGUMENT_INVALID` at once. The iteration throws the errors of a read, and `KEY_INVALID` for a
   * key that is not UTF-8.
   */
  scan<Value = unknown>(
    prefix?: string,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<Value>, void, undefined>
  /** Iterates over the entries whose keys begin with these bytes. Keys are returned as bytes. */
  scan<Value = unknown>(
    prefix: Uint8Array,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<Value, Uint8Array>, void, undefined>
  /**
   * Emits each change of a key, or of all keys with a prefix: `for await (const change of cache.watch({ prefix: 'user:' }))`. A key's
   * changes arrive in order, each once, even when leaders change and slots move. A `gap` event signals missed changes
   * (docs/guide/watch.md). The watch starts at once, has no timeout, and ends without an error on `signal` or `close`.
   * @throws QuorateError `KEY_INVALID` or `ARGUMENT_INVALID` at once. The iteration throws `NOT_ALLOWED`, `OVERLOADED` at
   * a node's watch limit, `WRONG_CLUSTER`, and decoding errors unless you pass `onUnreadable`.
   */
  watch<Value = unknown>(target: WatchTarget, options?: WatchOptions): Watch<Value>
  /** Watches a binary key or prefix. Keys are emitted as bytes. */
  watch<Value = unknown>(target: WatchTarget<Uint8Array>, options?: WatchOptions): Watch<Value, Uint8Array>
  /**
   * Deletes each key separately, and resolves, per key, with whether it existed. One string is one key, so `delMany('12')` deletes the key
   * `12`.
   * @throws QuorateError if a key has failed, once all keys have ended. `error.results` has the result or the error of each key.
   */
  delMany<K extends Key = string>(
    keys: Iterable<K>,
    options?: OperationOptions<Duration>,
  ): Promise<Map<K, boolean>>
  /**
   * Reads the value (undefined on a miss), calls `change`, and writes the result unless another client wrote meanwhile. In that case it
   * starts over, so `change` may run several times and should have no side effects. If `change` returns undefined, nothing is written. An
   * existing entry keeps its time to live and its `evict`, unless the options say otherwise.
   *
   * One client's updates of a key take turns, and one `timeout` covers the waiting too. Rejects with the error that `change` throws, or
   * with `CONFLICT`, `not-done`, if other clients wrote first every time. A write that ends as `unknown` is not retried. If `change`
   * itself writes the key through this client, that write rejects with `ARGUMENT_INVALID`.
   */
  update<Value = unknown>(
    key: Key,
    change: (value: Value | undefined) => Value | undefined | PromiseLike<Value | undefined>,
    options?: UpdateOptions<Duration>,
  ): Promise<Updated<Value>>
  /**
   * Resolves with the value. On a miss, it calls `loader` and stores the result. Other callers of the key, in any process, wait for that
   * value. Several loaders can run if the cluster is slow or away, or if a load fails, finds nothing or hangs; see `whenAway`. One `timeout`
   * covers everything, including the loader. The load continues while any caller of this client waits.
   *
   * While a key is loading, it counts as missing. A key that holds a lock or a collection is refused with `WRONG_TYPE`. If the key is
   * deleted or written meanwhile, the loaded value is not stored. The end of its stale window counts as a deletion.
   *
   * Rejects with the error that `loader` throws, or if the key cannot be read. If the loader throws or finds nothing, this client's calls
   * that were already waiting when it started share that result, except an `AbortError`; later calls load again. A loaded value that cannot
   * be stored is still returned. If its size or type is the reason, the client emits `error`.
   */
  getOrSet<Value = unknown>(
    key: Key,
    loader: Loader<Value, LoadContext>,
    options?: GetOrSetOptions<Duration>,
  ): Promise<Value>
  /**
   * Returns a typed view of the keys that begin with `prefix`.
   * @throws QuorateError `KEY_INVALID` for a prefix that no key can begin with, `ARGUMENT_INVALID`.
   */
  keyspace<Value>(prefix: string, options?: KeyspaceOptions<Duration>): Keyspace<Value>
  /**
   * Returns the keys of a database of the Redis port, which Redis clients read and write too. `number` is 0 to 15.
   * @throws QuorateError `ARGUMENT_INVALID`.
   */
  database(number: number): RedisDatabase
  /** Queries every node, and resolves with the state of each node and shard. Does not reject if a node is down. */
  health(options?: OperationOptions<Duration>): Promise<Health>
  /** Returns the nodes and shards as this client knows them, without a request. */
  topology(): TopologyView
  /** Calls `listener` at each event of this type, until the returned function is called. Listening to `error` is optional. */
  on<Type extends keyof ClientEvents>(type: Type, listener: Listener<Type>): () => void
  /** Fetches the status document of every node in the shard map. */
  status(options?: OperationOptions<Duration>): Promise<readonly NodeReport[]>
  /**
   * Lets earlier calls finish, for at most the client's `timeout`, and then closes sessions and connections. Their loaders and functions
   * may still call the client, and so may adapters. Other new calls reject with `CLOSED`, and so do the calls that are left at the timeout.
   *
   * Watches and waits for a lock end at once, and the signals of held locks are aborted. A lock with a function is released when that
   * function has ended, or else expires. If a loader or function calls `close`, the promise does not wait for it, and the client closes
   * after it. You can call `close` again, for example with `timeout: 0` to cut the wait short.
   */
  close(options?: CloseOptions<Duration>): Promise<void>
  /** Closes the client at the end of an `await using` block. */
  [Symbol.asyncDispose](): PromiseLike<void>
}

/** The result of `connect`. It is a type of its own, so that a wrapper or a mock of `Cache` needs no `settled`. */
export interface Client extends Cache {
  /**
   * Resolves when the work that this client and its keyspaces began before the call has ended: operations, background reloads, the writes
   * of loaded values, and releases of leases and locks. Pass it to the `waitUntil` of a platform that freezes the process after a response
   * (docs/guide/production.md, "Serverless functions").
   *
   * Each piece of work ends by its own timeout. The retries of `retryInvalidations` then get one more `timeout` of the client. Watches,
   * held locks and waits for a lock do not count. Never rejects, and several calls may wait at once.
   */
  settled(): Promise<void>
}

/**
 * The operations of {@link Cache} on the keys of one database of the Redis port. All its keys share a slot, so any of them can change
 * together in a `transaction`.
 *
 * Every write counts as `evict: false`, so only the database's own policy can evict an entry. In a full database, a write rejects with
 * `OVERLOADED` without waiting for its `timeout`. Tags belong to the client's `tagScope`, and not to the database.
 */
export interface RedisDatabase extends Omit<
  Cache,
  'admin' | 'close' | 'database' | 'health' | 'on' | 'shardMap' | 'status' | 'topology' | symbol
> {
  /** The number that was passed to `database`. */
  readonly number: number
  /**
   * Deletes all entries of the database at one moment, as `FLUSHDB` does, and resolves with their number just before. Held locks stay, and
   * watches emit `gap`. The token must cover all keys; with a prefix, clear the keyspace of that prefix.
   */
  clear(options?: OperationOptions<Duration>): Promise<number>
}
