// Implements the public `Client` interface: traces each call of the application, and hands it to the part that runs it.
import assert from 'node:assert/strict'
import {
  QuorateError,
  requireAllKeys,
  setKeyReserver,
  setRemovalKeeper,
  type ShardMap,
} from '@quorate/protocol'
import { AnswerDecoder } from './answer-decoder.ts'
import type { Admin } from './api/admin.ts'
import type { Client, RedisDatabase } from './api/cache.ts'
import type { ClientEvents, Health, Listener, NodeReport, TopologyView } from './api/cluster.ts'
import type { Duration } from './api/duration.ts'
import type { GetOrSetOptions, LoadContext, Loader } from './api/get-or-set-options.ts'
import type { Keyspace, KeyspaceOptions } from './api/keyspace.ts'
import { distinctEntries, distinctKeys } from './api/lists.ts'
import type { LeadOptions, Lock, LockedWork, LockOptions } from './api/lock.ts'
import { namedError, nameInPlace, tryCall, withNamedRejection } from './api/named-error.ts'
import { type CheckedCall, checkOptions, checkSettings } from './api/option-rules.ts'
import {
  type CloseOptions,
  type DelOptions,
  type GetEntryOptions,
  type GetManyOptions,
  type Key,
  type Moment,
  type OperationOptions,
  type ReadOptions,
  type ScanOptions,
  type SetManyOptions,
  type SetOptions,
  type UnconditionalOptions,
  type UnconditionalSetOptions,
  type UpdateOptions,
  checkedCloseTimeout,
} from './api/options.ts'
import { PrefixedCache, checkedPrefix } from './api/prefixed-cache.ts'
import type { ConditionalResult, Entry, Scanned, Updated, Written } from './api/results.ts'
import type { InvalidateOptions } from './api/tags.ts'
import { type Change, listOfChanges, type Transacted } from './api/transact.ts'
import { ttlOf } from './api/ttl.ts'
import { checkedTarget, type Watch, type WatchOptions, type WatchTarget } from './api/watch.ts'
import { decodePolicyOf, keyspaceOptionsOf, type QuorateCacheOptions } from './cache-options.ts'
import { clear } from './clear-keys.ts'
import { unlessClosing } from './closing.ts'
import { CollectionCache } from './collection-cache.ts'
import { DatabaseOperations } from './database/database-operations.ts'
import { Databases } from './database/databases.ts'
import { writeMany } from './dispatch/run-many.ts'
import type { UserOperations } from './dispatch/user-operations.ts'
import { KeyAccess } from './key-access.ts'
import { KeyCalls, none } from './key-calls.ts'
import { CLOSE_STEP_MS } from './limits.ts'
import { delMany, getMany } from './many-keys.ts'
import { traceCall, traceCompoundCall, type TracedMethod, traceScan } from './observe/call-tracing.ts'
import { callChannel } from './observe/channels.ts'
import { healthOf } from './observe/health.ts'
import { type RequestStatus, queryAllNodes } from './observe/status.ts'
import { topologyView } from './observe/topology-view.ts'
import type { CallTrace } from './observe/traces.ts'
import { reserveForAdapter } from './adapter-reservation.ts'
import { countingCalls } from './raw-cache.ts'
import { ReadThrough } from './read-through.ts'
import { RemovalCalls } from './removal-calls.ts'
import { scanValues } from './scan-values.ts'
import { settled } from './settling.ts'
import { TaggedReads } from './tagged-reads.ts'
import { TaggedWrites } from './tagged-writes.ts'
import type { TransactionFunction } from './api/transaction.ts'
import { ConflictGuard } from './compound/conflict-guard.ts'
import { UpdateCalls } from './update-calls.ts'

export class QuorateCache extends CollectionCache implements Client {
  readonly admin: Admin
  readonly #options: QuorateCacheOptions
  readonly #operations: UserOperations
  readonly #keys: KeyCalls
  readonly #reads: TaggedReads
  readonly #tagged: TaggedWrites
  readonly #readThrough: ReadThrough
  readonly #updates: UpdateCalls
  readonly #removals: RemovalCalls
  #databases: Databases | null = null
  #closed: Promise<void> | null = null

  constructor(options: QuorateCacheOptions) {
    const policy = decodePolicyOf(options)
    const decoder = new AnswerDecoder(policy)
    const reads = new TaggedReads(options, decoder, policy)
    const tagged = new TaggedWrites(options, reads)
    super(options, tagged.commands)
    this.#options = options
    this.#operations = options.clientOperations
    this.#reads = reads
    this.#tagged = tagged
    this.#keys = new KeyCalls(options, this.#reads, this.#tagged)
    this.#removals = new RemovalCalls(options, this.#keys)
    const access = new KeyAccess(this.#keys, options.operations, decoder)
    this.#updates = new UpdateCalls(options, access, this.#tagged, policy.codec)
    this.#readThrough = new ReadThrough(options, access, this.#reads, policy.codec)
    this.admin = options.admin
    const { codec, tags, operations, transactions } = options
    transactions.register(this, { codec, reader: policy.codec, hasTags: (tags?.length ?? 0) > 0, operations })
    setKeyReserver(this, (key, kind) => reserveForAdapter(options, key, kind))
    setRemovalKeeper(this, (key, error, target) => this.#removals.keep(key, error, target))
  }

  /** Runs a call that checks its options itself. */
  #traced<T>(
    method: TracedMethod,
    key: Key | undefined,
    start: (trace?: CallTrace) => Promise<T>,
  ): Promise<T> {
    return traceCall(method, key, unlessClosing(this.#options, start), this.#options.database)
  }

  #call<T>(
    method: TracedMethod & CheckedCall,
    key: Key | undefined,
    options: unknown,
    start: (trace?: CallTrace) => Promise<T>,
  ): Promise<T> {
    return this.#traced(method, key, (trace) => (checkOptions(options, method), start(trace)))
  }

  #compoundCall<T>(
    method: TracedMethod & CheckedCall,
    key: Key | undefined,
    options: unknown,
    start: () => Promise<T>,
  ): Promise<T> {
    return traceCompoundCall(
      method,
      key,
      unlessClosing(this.#options, () => (checkOptions(options, method), start())),
      this.#options.database,
    )
  }

  /** Returns the key of one of the user's writes, unless the function in which the caller runs has read it. */
  #writable<K extends Key>(key: K): K {
    ConflictGuard.checkWrite(this.#options.transactions, key)
    return key
  }

  /** Whether a call can do without `#traced`, which also refuses it while the client closes. */
  get #isDirect(): boolean {
    return !callChannel.hasSubscribers && !this.#options.closing.isRefusing
  }

  // `get`, `set` and `getOrSet` leave the closure for `traceCall` to another method, because a function that contains a closure allocates
  // its variables even if it does not create the closure.

  get<V = unknown>(key: Key, options: ReadOptions<Duration> = none): Promise<V | undefined> {
    return this.#isDirect ? this.#keys.get(key, options) : this.#tracedGet(key, options)
  }

  #tracedGet<V>(key: Key, options: ReadOptions<Duration>): Promise<V | undefined> {
    return this.#traced('get', key, () => this.#keys.get(key, options))
  }

  set(key: Key, value: unknown, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  set<V = unknown>(key: Key, value: V, options: SetOptions<Duration>): Promise<ConditionalResult<V>>
  set(key: Key, value: unknown, options: SetOptions<Duration> = none): Promise<ConditionalResult> {
    return this.#isDirect && !ConflictGuard.applies
      ? this.#keys.set(key, value, options)
      : this.#tracedSet(key, value, options)
  }

  #tracedSet(key: Key, value: unknown, options: SetOptions<Duration>): Promise<ConditionalResult> {
    return this.#traced('set', key, () => this.#keys.set(this.#writable(key), value, options))
  }

  getOrSet<V = unknown>(
    key: Key,
    loader: Loader<V, LoadContext>,
    options: GetOrSetOptions<Duration> = none,
  ): Promise<V> {
    if (!this.#isDirect) return this.#tracedGetOrSet(key, loader, options)
    return this.#readThrough.getOrSet(key, loader, options)
  }

  #tracedGetOrSet<V>(
    key: Key,
    loader: Loader<V, LoadContext>,
    options: GetOrSetOptions<Duration>,
  ): Promise<V> {
    return this.#traced('getOrSet', key, (trace) =>
      this.#readThrough.getOrSet(
        key,
        loader,
        options,
        trace && ((outcome) => void (trace['quorate.outcome'] = outcome)),
      ),
    )
  }

  getEntry<V = unknown>(key: Key, options: GetEntryOptions<Duration> = none): Promise<Entry<V> | undefined> {
    return this.#call('getEntry', key, options, () => this.#keys.getEntry(key, options))
  }

  has(key: Key, options: ReadOptions<Duration> = none): Promise<boolean> {
    return this.#call('has', key, options, () => this.#keys.has(key, options))
  }

  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  del<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  del(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return this.#call('del', key, options, () => this.#removals.del(this.#writable(key), options))
  }

  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  touch<V = unknown>(key: Key, ttl: Duration, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  touch(key: Key, ttl: Duration, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return this.#call('touch', key, options, () => this.#keys.touch(this.#writable(key), ttl, options))
  }

  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  persist<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  persist(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return this.#call('persist', key, options, () => this.#keys.persist(this.#writable(key), options))
  }

  transact(
    changes: Iterable<Change<unknown, Duration>>,
    options: OperationOptions<Duration> = none,
  ): Promise<Transacted> {
    return this.#call('transact', undefined, options, () => {
      const list = listOfChanges(changes)
      for (const { op, key } of list) if (op !== 'check') this.#writable(key)
      return this.#keys.transact(list, options)
    })
  }

  getMany<V = unknown, K extends Key = string>(
    keys: Iterable<K>,
    options: GetManyOptions<Duration> = none,
  ): Promise<Map<K, V>> {
    return this.#compoundCall('getMany', undefined, options, () => {
      // Validate the options before starting any read.
      this.#keys.checkReadOptions(options)
      const { onUnreadable: _, ...others } = options
      const each = 'onUnreadable' in options ? others : options
      return getMany(this.#operations, keys, options, (key) => this.#keys.get<V>(key, each))
    })
  }

  setMany<K extends Key = string>(
    entries: Iterable<readonly [K, unknown]>,
    options: SetManyOptions<Duration> = {},
  ): Promise<Map<K, Written>> {
    return this.#compoundCall('setMany', undefined, options, () => {
      // An invalid ttl is not specific to one key, so it rejects the whole call.
      ttlOf(options)
      const wanted = distinctEntries(entries)
      for (const key of wanted.keys()) this.#writable(key)
      if (this.#tagged.applyTo(options))
        return this.#tagged.setMany([...wanted], options).then(requireAllKeys)
      return writeMany(this.#operations, [...wanted], (key, value) =>
        this.#keys.set(key, value, options),
      ).then(requireAllKeys)
    })
  }

  delMany<K extends Key = string>(
    keys: Iterable<K>,
    options: OperationOptions<Duration> = {},
  ): Promise<Map<K, boolean>> {
    return this.#compoundCall('delMany', undefined, options, () => {
      const wanted = ConflictGuard.applies ? distinctKeys(keys).map((key) => this.#writable(key)) : keys
      return this.#delMany(wanted, options).then(this.#removals.keepFailed).then(requireAllKeys)
    })
  }

  readonly #delMany = <K extends Key>(
    keys: Iterable<K>,
    options: OperationOptions<Duration>,
  ): Promise<Map<K, boolean | QuorateError>> =>
    delMany(this.#options, keys, options, (key, each) => this.#keys.del(key, each))

  shardMap(): ShardMap {
    const { map } = this.#options.topology
    // Only a client that connected with `lazy` can be without a map.
    if (map === null) throw new QuorateError('CANNOT_CONNECT', 'not-done', 'no node has answered yet')
    return map
  }

  scan<V = unknown>(
    prefix?: string,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<V>, void, undefined>
  scan<V = unknown>(
    prefix: Uint8Array,
    options?: ScanOptions<Duration>,
  ): AsyncGenerator<Scanned<V, Uint8Array>, void, undefined>
  scan(
    prefix: Key = '',
    options: ScanOptions<Duration> = {},
  ): AsyncGenerator<Scanned<unknown, Key>, void, undefined> {
    try {
      checkOptions(options, 'scan')
      const entries = scanValues(this.#options, this.#reads, prefix, options)
      return callChannel.hasSubscribers ? traceScan(prefix, entries, this.#options.database) : entries
    } catch (error) {
      throw namedError(error, 'scan', prefix)
    }
  }

  watch<V = unknown>(target: WatchTarget, options?: WatchOptions): Watch<V>
  watch<V = unknown>(target: WatchTarget<Uint8Array>, options?: WatchOptions): Watch<V, Uint8Array>
  watch(target: WatchTarget<Key>, options: WatchOptions = none): Watch<unknown, Key> {
    let name: Key | undefined
    try {
      name = checkedTarget(target).name
      checkOptions(options, 'watch')
      return this.#options.watches.open(target, options, this.#reads, { database: this.#options.database })
    } catch (error) {
      throw namedError(error, 'watch', name)
    }
  }

  update<V = unknown>(
    key: Key,
    change: (value: V | undefined) => V | undefined | PromiseLike<V | undefined>,
    options: UpdateOptions<Duration> = {},
  ): Promise<Updated<V>> {
    return this.#compoundCall('update', key, options, () =>
      this.#options.closing.enclose('work', () => this.#updates.update(key, change, options)),
    )
  }

  transaction<Result>(
    fn: TransactionFunction<Result>,
    options?: OperationOptions<Duration>,
  ): Promise<Result> {
    return this.#transaction(this, fn, options)
  }

  #transaction<Result>(
    home: object,
    fn: TransactionFunction<Result>,
    options: OperationOptions<Duration> = none,
  ): Promise<Result> {
    return this.#compoundCall('transaction', undefined, options, () =>
      this.#options.closing.enclose('work', () => this.#options.transactions.run(home, fn, options)),
    )
  }

  lock(name: Key, options?: LockOptions<Duration>): Promise<Lock>
  lock<Result>(name: Key, work: LockedWork<Result>): Promise<Result>
  lock<Result>(
    name: Key,
    options: LockOptions<Duration> | undefined,
    work: LockedWork<Result>,
  ): Promise<Result>
  lock(
    name: Key,
    second?: LockOptions<Duration> | LockedWork<unknown>,
    third?: LockedWork<unknown>,
  ): Promise<unknown> {
    const options = typeof second === 'function' ? undefined : second
    const { closing, locks } = this.#options
    return this.#call('lock', name, options, (trace) =>
      closing
        .enclose('lock', () => locks.lock(name, second, third, trace))
        .catch((error: unknown) => {
          // A copy would not be the `reason` of a lost lock's signal.
          throw nameInPlace(error, 'lock', name)
        }),
    )
  }

  lead(name: Key, work: LockedWork<unknown>, options?: LeadOptions<Duration>): Promise<void> {
    return tryCall('lead', name, () => {
      checkOptions(options, 'lead')
      const { closing, locks } = this.#options
      const leading = closing.enclose('lock', () => locks.lead(name, work, options))
      return withNamedRejection(leading, 'lead', name)
    })
  }

  keyspace<V>(prefix: string, options: KeyspaceOptions<Duration> = {}): Keyspace<V> {
    checkedPrefix(prefix)
    checkSettings(options, 'keyspace')
    const ttl = ttlOf({ ttl: options.ttl }) || undefined
    const own = keyspaceOptionsOf(this.#options, options)
    const cache = own === this.#options ? this : new QuorateCache(own)
    return cache.#prefixed(prefix, ttl)
  }

  database(number: number): RedisDatabase {
    const options = this.#options
    this.#databases ??= new Databases((database) => {
      const operations = new DatabaseOperations(options.operations, database)
      const cache = new QuorateCache({ ...options, operations, database })
      const keyspace: RedisDatabase['keyspace'] = (prefix, own) => cache.keyspace(prefix, own)
      // A keyspace has the methods of a database, but fixes the type of their values.
      const keys = cache.#prefixed('', undefined) as unknown as RedisDatabase
      const transaction: RedisDatabase['transaction'] = (fn, own) => cache.#transaction(keys, fn, own)
      return Object.assign(keys, { number: database.number, keyspace, transaction })
    })
    return this.#databases.get(number)
  }

  #prefixed<V>(prefix: string, ttl: number | undefined): Keyspace<V> {
    const databasePrefix = this.#options.database?.prefix ?? ''
    const settings = { prefix, databasePrefix, ttl }
    return new PrefixedCache<V>(this, this.#tagged.commands, countingCalls(this.#options), settings)
  }

  /** Only a keyspace or a database offers this, so that no call can empty the whole cluster by mistake. */
  clearPrefix(prefix: string, options: OperationOptions<Duration> = none): Promise<number> {
    assert(prefix.length > 0, 'a keyspace has an empty prefix')
    const cache = { scanKeys: this.scanKeys.bind(this), delMany: this.#delMany }
    return this.#compoundCall('clear', prefix, options, () =>
      this.#options.work.track(clear(this.#options, cache, prefix, options)),
    )
  }

  health(options: OperationOptions<Duration> = {}): Promise<Health> {
    return this.#compoundCall('health', undefined, options, async () =>
      healthOf(await this.#status(options), this.#options.topology),
    )
  }

  topology(): TopologyView {
    return topologyView(this.#options.topology)
  }

  on<Type extends keyof ClientEvents>(type: Type, listener: Listener<Type>): () => void {
    return this.#options.events.on(type, listener)
  }

  invalidate(tags: string | readonly string[], options: InvalidateOptions<Duration> = none): Promise<void> {
    return this.#compoundCall('invalidate', undefined, options, () => this.#tagged.invalidate(tags, options))
  }

  invalidateAll(options: OperationOptions<Duration> = none): Promise<void> {
    return this.#compoundCall('invalidateAll', undefined, options, () => this.#tagged.invalidateAll(options))
  }

  moment(options: OperationOptions<Duration> = none): Promise<Moment> {
    return this.#compoundCall('moment', undefined, options, () => this.#tagged.moment(options))
  }

  status(options: OperationOptions<Duration> = {}): Promise<readonly NodeReport[]> {
    return this.#compoundCall('status', undefined, options, () => this.#status(options))
  }

  #status(options: OperationOptions<Duration>): Promise<readonly NodeReport[]> {
    if (this.#closed !== null) throw new QuorateError('CLOSED', 'not-done', 'the client was closed')
    const { runtime, calls, topology, timeoutMs, work } = this.#options
    const requestStatus: RequestStatus = (address, answered) =>
      calls.links.to(address).requestAdmin({ type: 'status' }, answered)
    return work.track(queryAllNodes({ runtime, topology, timeoutMs, requestStatus }, options))
  }

  settled(): Promise<void> {
    return settled(this.#options)
  }

  async close(options: CloseOptions<Duration> = none): Promise<void> {
    checkOptions(options, 'close')
    if (this.#closed !== null) return this.#closed
    const { closing, watches, locks, timeoutMs } = this.#options
    const maxMs = checkedCloseTimeout(options.timeout, timeoutMs)
    watches.close()
    locks.beginClosing()
    const abort = (): Promise<void> => (this.#closed ??= this.#abort())
    if (maxMs === 0) return abort()
    // A program that names a timeout may still be serving requests, whose later calls it wants to run.
    if (options.timeout === undefined) closing.isRefusing = true
    const closed = closing.finished(maxMs).then(abort)
    return closing.finishedBesideCaller(maxMs) ?? closed
  }

  /** Fails the calls that are left, and closes sessions and connections. */
  async #abort(): Promise<void> {
    this.#options.closing.end()
    this.closePrograms()
    this.#operations.close()
    this.#options.scopes.close()
    await Promise.all([this.#options.locks.close(), this.#options.waiters.idle(CLOSE_STEP_MS)])
    await this.#options.calls.close()
    this.#options.retries.close()
    this.#options.removals.close()
    this.#options.events.emit('close', { type: 'close' })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
