// Implements a keyspace on top of a cache: adds the prefix to the keys in requests, and strips it from the keys in results.
import {
  KeyMap,
  QuorateError,
  encodeKey,
  keepRemoval,
  reserveKey,
  setKeyReserver,
  setRemovalKeeper,
  withResults,
} from '@quorate/protocol'
import { isBytes } from '../values/realm.ts'
import type { Cache } from './cache.ts'
import type {
  CollectionOptions,
  Hash,
  List,
  SortedSet,
  StringSet,
  ValueCollectionOptions,
} from './collections.ts'
import { type CallRunner, type CommandRunner, CountingCache } from './counting.ts'
import type { Duration } from './duration.ts'
import type { GetOrSetOptions, LoadContext, Loader } from './get-or-set-options.ts'
import type { Keyspace } from './keyspace.ts'
import { distinctEntries, distinctKeys } from './lists.ts'
import type { LeadOptions, Lock, LockedWork, LockOptions } from './lock.ts'
import { type CheckedCall, refusalOf } from './option-rules.ts'
import {
  type DelOptions,
  type GetEntryOptions,
  type GetManyOptions,
  type IncrOptions,
  type Key,
  type Moment,
  type OperationOptions,
  type ReadOptions,
  type ScanOptions,
  type SetManyOptions,
  type SetOptions,
  type UnconditionalOptions,
  type UnconditionalSetOptions,
  type UnreadableOption,
  type UpdateOptions,
  checkedLimit,
} from './options.ts'
import type { ConditionalResult, Entry, Scanned, Updated, Written } from './results.ts'
import type { InvalidateOptions } from './tags.ts'
import { type Change, listOfChanges, type Transacted, TTL_IF_CREATED } from './transact.ts'
import { checkedTarget, unprefixedWatch, type Watch, type WatchOptions, type WatchTarget } from './watch.ts'

/** @throws QuorateError `KEY_INVALID`, `not-done`, for a prefix that no key can begin with. */
export function checkedPrefix(prefix: string): void {
  encodeKey(prefix)
}

type DataCache = Omit<
  Cache,
  | 'admin'
  | 'close'
  | 'status'
  | 'health'
  | 'topology'
  | 'on'
  | 'keyspace'
  | 'database'
  | 'transaction'
  | symbol
> & {
  clearPrefix(prefix: string, options?: OperationOptions<Duration>): Promise<number>
}

interface KeyspaceSettings {
  readonly prefix: string
  /** Empty outside a database. */
  readonly databasePrefix: string
  readonly ttl: number | undefined
}

export interface ResolvedKey {
  /** The cache that has the keyspace's other settings. */
  readonly cache: object
  /** The stored key. */
  readonly key: Key
  readonly ttl: number | undefined
}

export class PrefixedCache<Value> extends CountingCache implements Keyspace<Value> {
  readonly prefix: string
  readonly #cache: DataCache
  /** The prefix of the stored keys, which begins with that of the database. */
  readonly #stored: string
  readonly #prefixBytes: Uint8Array
  readonly #ttl: number | undefined

  constructor(
    cache: DataCache,
    runner: CommandRunner,
    call: CallRunner,
    { prefix, databasePrefix, ttl }: KeyspaceSettings,
  ) {
    super(
      { run: (key, body, options, map) => runner.run(this.#key(key), body, options, map) },
      (method, key, start) => call(method, this.#key(key), start),
    )
    this.#cache = cache
    this.prefix = prefix
    this.#stored = databasePrefix + prefix
    this.#prefixBytes = encodeKey(this.#stored)
    this.#ttl = ttl
    setKeyReserver(this, (key, kind) => reserveKey(cache, this.#key(key), kind))
    setRemovalKeeper(this, (key, error, target) => keepRemoval(cache, this.#key(key), error, target))
  }

  /** Returns what a transaction needs to know of a key in the keyspace. */
  static resolve<Value>(keyspace: PrefixedCache<Value>, key: Key): ResolvedKey {
    return { cache: keyspace.#cache, key: keyspace.#key(key), ttl: keyspace.#ttl }
  }

  // Not `async`, because that would double the cost of a near cache hit. This is safe because neither `#key` nor the cache's `get` throws.
  get(key: Key, options?: ReadOptions<Duration>): Promise<Value | undefined> {
    return this.#cache.get<Value>(this.#key(key), options)
  }

  async getEntry(key: Key, options?: GetEntryOptions<Duration>): Promise<Entry<Value> | undefined> {
    return this.#cache.getEntry<Value>(this.#key(key), options)
  }

  has(key: Key, options?: ReadOptions<Duration>): Promise<boolean> {
    return this.#cache.has(this.#key(key), options)
  }

  set(key: Key, value: Value, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  set(key: Key, value: Value, options: SetOptions<Duration>): Promise<ConditionalResult<Value>>
  async set(key: Key, value: Value, options: SetOptions<Duration> = {}): Promise<ConditionalResult<Value>> {
    return this.#cache.set<Value>(this.#key(key), value, this.#withTtl(options, 'set'))
  }

  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  del(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  async del(key: Key, options: DelOptions<Duration> = {}): Promise<boolean | ConditionalResult<Value>> {
    return this.#cache.del<Value>(this.#key(key), options)
  }

  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  touch(key: Key, ttl: Duration, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  async touch(
    key: Key,
    ttl: Duration,
    options: DelOptions<Duration> = {},
  ): Promise<boolean | ConditionalResult<Value>> {
    return this.#cache.touch<Value>(this.#key(key), ttl, options)
  }

  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  persist(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<Value>>
  async persist(key: Key, options: DelOptions<Duration> = {}): Promise<boolean | ConditionalResult<Value>> {
    return this.#cache.persist<Value>(this.#key(key), options)
  }

  override incr(key: Key, by?: number, options: IncrOptions<Duration> = {}): Promise<number> {
    return super.incr(key, by, this.#withTtl(options, 'incr'))
  }

  async transact(
    changes: Iterable<Change<Value, Duration>>,
    options?: OperationOptions<Duration>,
  ): Promise<Transacted> {
    const own = (change: Change<Value, Duration>): Change<Value, Duration> => {
      const named = { ...change, key: this.#key(change.key) }
      if (named.op === 'replace') return Object.assign(named, { [TTL_IF_CREATED]: this.#ttl })
      return named.op === 'set' ? this.#withTtl(named, 'the change set') : named
    }
    return this.#cache.transact(listOfChanges(changes).map(own), options)
  }

  async getMany<K extends Key = string>(
    keys: Iterable<K>,
    options: GetManyOptions<Duration> = {},
  ): Promise<Map<K, Value>> {
    const named = this.#named(distinctKeys(keys))
    return this.#byCallerKey(
      named,
      await this.#cache.getMany<Value, Key>(named.keys(), this.#withUnprefixedKeys(options)),
    )
  }

  async setMany<K extends Key = string>(
    entries: Iterable<readonly [K, Value]>,
    options: SetManyOptions<Duration> = {},
  ): Promise<Map<K, Written>> {
    const wanted = distinctEntries(entries)
    const named = this.#named(wanted.keys())
    const prefixed = [...named].map(([full, key]) => [full, wanted.get(key)] as const)
    return this.#endByCallerKey(named, this.#cache.setMany<Key>(prefixed, this.#withTtl(options, 'setMany')))
  }

  async delMany<K extends Key = string>(
    keys: Iterable<K>,
    options?: OperationOptions<Duration>,
  ): Promise<Map<K, boolean>> {
    const named = this.#named(distinctKeys(keys))
    return this.#endByCallerKey(named, this.#cache.delMany<Key>(named.keys(), options))
  }

  clear(options?: OperationOptions<Duration>): Promise<number> {
    return this.#cache.clearPrefix(this.#stored, options)
  }

  async update(
    key: Key,
    change: (value: Value | undefined) => Value | undefined | PromiseLike<Value | undefined>,
    options: UpdateOptions<Duration> = {},
  ): Promise<Updated<Value>> {
    return this.#cache.update<Value>(this.#key(key), change, this.#withTtl(options, 'update'))
  }

  async getOrSet<Loaded extends Value | undefined>(
    key: Key,
    loader: Loader<Loaded, LoadContext>,
    options: GetOrSetOptions<Duration> = {},
  ): Promise<Loaded> {
    return this.#cache.getOrSet(this.#key(key), loader, this.#withTtl(options, 'getOrSet'))
  }

  invalidate(tags: string | readonly string[], options?: InvalidateOptions<Duration>): Promise<void> {
    return this.#cache.invalidate(tags, options)
  }

  invalidateAll(options?: OperationOptions<Duration>): Promise<void> {
    return this.#cache.invalidateAll(options)
  }

  moment(options?: OperationOptions<Duration>): Promise<Moment> {
    return this.#cache.moment(options)
  }

  scan(prefix?: string, options?: ScanOptions<Duration>): AsyncGenerator<Scanned<Value>, void, undefined>
  scan(
    prefix: Uint8Array,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<Value, Uint8Array>, void, undefined>
  scan(
    prefix: Key = '',
    options: ScanOptions<Duration> = {},
  ): AsyncGenerator<Scanned<Value, Key>, void, undefined> {
    const limit = checkedLimit(options?.limit)
    // Request one extra entry, because the scan may return a key equal to the keyspace's prefix. That key is outside the keyspace and is
    // skipped.
    const bounded = this.#withPrefixedBounds(options)
    const more = this.#withUnprefixedKeys(
      limit < Number.MAX_SAFE_INTEGER ? { ...bounded, limit: limit + 1 } : bounded,
    )
    return isBytes(prefix)
      ? unprefixed(
          this.#cache.scan<Value>(this.#prependPrefix(prefix), more),
          this.#prefixBytes.byteLength,
          limit,
        )
      : unprefixed(this.#cache.scan<Value>(this.#stored + prefix, more), this.#stored.length, limit)
  }

  sortedSet(key: Key, options?: CollectionOptions<Duration>): SortedSet {
    return this.#cache.sortedSet(this.#key(key), this.#withTtl(options ?? {}, 'sortedSet'))
  }

  list<Element>(key: Key, options?: ValueCollectionOptions<Duration>): List<Element> {
    return this.#cache.list(this.#key(key), this.#withTtl(options ?? {}, 'list'))
  }

  hash<Element>(key: Key, options?: ValueCollectionOptions<Duration>): Hash<Element> {
    return this.#cache.hash(this.#key(key), this.#withTtl(options ?? {}, 'hash'))
  }

  stringSet(key: Key, options?: CollectionOptions<Duration>): StringSet {
    return this.#cache.stringSet(this.#key(key), this.#withTtl(options ?? {}, 'stringSet'))
  }

  // The keyspace's `ttl` is for entries, and does not apply to locks.
  lock(name: Key, options?: LockOptions<Duration>): Promise<Lock>
  lock<Result>(name: Key, work: LockedWork<Result>): Promise<Result>
  lock<Result>(
    name: Key,
    options: LockOptions<Duration> | undefined,
    work: LockedWork<Result>,
  ): Promise<Result>
  lock(name: Key, ...rest: unknown[]): Promise<unknown> {
    return this.#cache.lock(this.#key(name), ...(rest as []))
  }

  lead(name: Key, work: LockedWork<unknown>, options?: LeadOptions<Duration>): Promise<void> {
    return this.#cache.lead(this.#key(name), work, options)
  }

  watch(target: WatchTarget, options?: WatchOptions): Watch<Value>
  watch(target: WatchTarget<Uint8Array>, options?: WatchOptions): Watch<Value, Uint8Array>
  watch(target: WatchTarget<Key>, options: WatchOptions = {}): Watch<Value, Key> {
    const { name, isPrefix } = checkedTarget(target)
    const prefix = isBytes(name) ? this.#prependPrefix(name) : this.#stored + name
    const own = isPrefix ? { prefix } : { key: this.#key(name) }
    return unprefixedWatch(
      this.#cache.watch<Value>(own as WatchTarget, this.#withUnprefixedKeys(options)),
      prefix.length - name.length,
    )
  }

  #withTtl<Options extends { readonly ttl?: Duration | undefined }>(
    options: Options,
    call: CheckedCall,
  ): Options {
    // Wrong options go on unchanged, because the default would hide the mistake from the cache, which refuses them.
    if (this.#ttl === undefined || options?.ttl !== undefined || refusalOf(options, call) !== null)
      return options
    return { ...options, ttl: this.#ttl }
  }

  #withPrefixedBounds(options: ScanOptions<Duration>): ScanOptions<Duration> {
    if (options?.after === undefined && options?.before === undefined) return options
    // Unlike a key, a bound may be empty. The cache refuses one of another type.
    const prefixed = (bound: Key | undefined): Key | undefined =>
      isBytes(bound) ? this.#prependPrefix(bound) : typeof bound === 'string' ? this.#stored + bound : bound
    return { ...options, after: prefixed(options.after), before: prefixed(options.before) }
  }

  /** Wraps `onUnreadable` so that it receives keys without the prefix. */
  #withUnprefixedKeys<Options extends UnreadableOption>(options: Options): Options {
    const onUnreadable = options?.onUnreadable
    if (typeof onUnreadable !== 'function') return options
    const report = (error: QuorateError, key: Key): void => {
      const own = key.slice(isBytes(key) ? this.#prefixBytes.byteLength : this.#stored.length)
      if (own.length > 0) onUnreadable(error, own)
    }
    return { ...options, onUnreadable: report }
  }

  /** Prepends the prefix. An invalid key is returned unchanged so that the cache rejects it, since the prefix could make it valid. */
  #key(key: Key): Key {
    if (!isBytes(key)) return typeof key === 'string' && key !== '' ? this.#stored + key : key
    return key.byteLength === 0 ? key : this.#prependPrefix(key)
  }

  #prependPrefix(key: Uint8Array): Uint8Array {
    const bytes = new Uint8Array(this.#prefixBytes.byteLength + key.byteLength)
    bytes.set(this.#prefixBytes)
    bytes.set(key, this.#prefixBytes.byteLength)
    return bytes
  }

  /** Maps each prefixed key to the caller's original key. */
  #named<K extends Key>(keys: Iterable<K>): Map<Key, K> {
    return new KeyMap(Array.from(keys, (key) => [this.#key(key), key]))
  }

  /** Re-keys the results of a write, which its error has if a key has failed. */
  async #endByCallerKey<K extends Key, T>(
    named: ReadonlyMap<Key, K>,
    write: Promise<Map<Key, T>>,
  ): Promise<Map<K, T>> {
    try {
      return this.#byCallerKey(named, await write)
    } catch (error) {
      if (!(error instanceof QuorateError) || error.results === undefined) throw error
      throw withResults(error, this.#byCallerKey(named, error.results))
    }
  }

  /** Re-keys the results by the caller's original keys. */
  #byCallerKey<K extends Key, T>(named: ReadonlyMap<Key, K>, results: ReadonlyMap<Key, T>): Map<K, T> {
    const byCallerKey = new Map<K, T>()
    for (const [full, result] of results) {
      const key = named.get(full)
      if (key !== undefined) byCallerKey.set(key, result)
    }
    return byCallerKey
  }
}

/** Strips the first `length` characters or bytes from each key, and stops after `limit` entries. */
async function* unprefixed<Value, K extends Key>(
  entries: AsyncIterable<Scanned<Value, K>>,
  length: number,
  limit: number,
): AsyncGenerator<Scanned<Value, K>, void, undefined> {
  let yielded = 0
  for await (const entry of entries) {
    if (entry.key.length === length) continue
    yield { ...entry, key: entry.key.slice(length) as K }
    yielded += 1
    if (yielded === limit) return
  }
}
