// Implements the public `Cache` interface: turns keys and values into calls, and answers into results.
import assert from 'node:assert/strict'
import {
  type Change as WireChange,
  type CopyAttempt,
  type KeyCommandBody,
  type Program,
  type ProgramResult,
  type GroupId,
  type KeyRange,
  KEEPS_LARGE_HEAD,
  limits,
  type RawClient,
  type RawWrite,
  QuorateError,
  type PageRequest,
  type PageScanner,
  type Result,
  type ShardMap,
  type TagChecker,
  type TagHeader,
  type Value,
} from '@quorate/protocol'
import { requestCopy } from './admin/request-copy.ts'
import type { Admin } from './api/admin.ts'
import type { Cache } from './api/cache.ts'
import type { ClientEvents, Health, Listener, NodeReport, TopologyView } from './api/cluster.ts'
import { conditionOf } from './api/condition.ts'
import { CountingCache } from './api/counting.ts'
import type { Duration } from './api/duration.ts'
import { warnOfIgnoredTags } from './api/foreign-options.ts'
import type { GetOrSetOptions, LoadContext, Loader } from './api/get-or-set-options.ts'
import { keyBytes, keyName } from './api/key.ts'
import type { Keyspace, KeyspaceOptions } from './api/keyspace.ts'
import type { LeadOptions, Lock, LockedWork, LockOptions } from './api/lock.ts'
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
  checkedFlag,
  checkedTimeout,
} from './api/options.ts'
import { PrefixedCache, checkedPrefix } from './api/prefixed-cache.ts'
import { checkedConsistency, relaxedReadOf } from './api/read-options.ts'
import type { ConditionalResult, Entry, Scanned, Updated, Written } from './api/results.ts'
import { promiseTry } from './api/promise-try.ts'
import { setBody } from './api/set-body.ts'
import {
  checkedRetryInvalidations,
  checkedTagScope,
  type InvalidateOptions,
  NO_TAGS,
  withTags,
} from './api/tags.ts'
import { type Change, type Transacted, wireChanges } from './api/transaction.ts'
import { checkedTtl, ttlOf } from './api/ttl.ts'
import type { Watch, WatchOptions, WatchTarget } from './api/watch.ts'
import type { ReadBody } from './calls/operation-body.ts'
import { decodePolicyOf, type QuorateCacheOptions } from './cache-options.ts'
import { clearKeys } from './clear-keys.ts'
import { KeyAccess } from './key-access.ts'
import { writeMany } from './dispatch/run-many.ts'
import { updateKey } from './compound/update.ts'
import type { UserOperations } from './dispatch/user-operations.ts'
import { waitUntilIdle } from './dispatch/wait-until-idle.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import { ProgramSender } from './dispatch/program-sender.ts'
import { RawOperations } from './dispatch/raw-operations.ts'
import { CLOSE_LEASES_MS } from './limits.ts'
import { delMany, distinctEntries, getMany } from './many-keys.ts'
import { healthOf } from './observe/health.ts'
import { type RequestStatus, queryAllNodes } from './observe/status.ts'
import { topologyView } from './observe/topology-view.ts'
import { ReadThrough } from './read-through.ts'
import { countKeys, scanKeys } from './scan/key-scan.ts'
import { scanPage } from './scan/scan.ts'
import { scanValues } from './scan-values.ts'
import { type ReadKind, TaggedReads } from './tagged-reads.ts'
import { TaggedWrites } from './tagged-writes.ts'
import { TagInspector } from './tag-inspector.ts'
import { TagScope } from './tags/tag-scope.ts'
import type { Codec } from './values/codec.ts'
import { existed, AnswerDecoder, touched, transacted, written } from './answer-decoder.ts'
import { valueSettings } from './values/settings.ts'
import { withStoredForm } from './values/stringify.ts'

/** Shared default, so that a call without options allocates nothing. */
const none = {} as const

export class QuorateCache extends CountingCache implements Cache, RawClient, PageScanner, TagChecker {
  readonly admin: Admin
  readonly #options: QuorateCacheOptions
  readonly #operations: UserOperations
  #rawOperations: RawOperations | null = null
  readonly #codec: Codec
  /** The codec as reads use it, with the options `bytes` and `frozen`. */
  readonly #reader: Codec
  readonly #reads: TaggedReads
  readonly #tagged: TaggedWrites
  readonly #readThrough: ReadThrough
  readonly #access: KeyAccess
  /** The preallocated body of a read without options. A near cache hit is so cheap that one more allocation would be noticeable. */
  readonly #defaultRead: ReadBody
  readonly #keepsHead: boolean
  #programs: ProgramSender | null = null
  #inspector: TagInspector | null = null
  #closing: Promise<void> | null = null

  constructor(options: QuorateCacheOptions) {
    super(options.operations)
    this.#options = options
    this.#operations = options.operations
    this.#codec = options.codec
    this.#keepsHead = KEEPS_LARGE_HEAD in options.codec
    const policy = decodePolicyOf(options)
    this.#reader = policy.codec
    const decoder = new AnswerDecoder(policy)
    this.#access = new KeyAccess(this, this.#operations, decoder)
    this.#reads = new TaggedReads(options, decoder, policy)
    this.#tagged = new TaggedWrites(options, this.#reads)
    this.#readThrough = new ReadThrough(options, this.#access, this.#reads, policy.codec)
    this.#defaultRead = this.#readBody(none)
    this.admin = options.admin
  }

  get<V = unknown>(key: Key, options: ReadOptions<Duration> = none): Promise<V | undefined> {
    // `get` and `set` avoid `promiseTry`, because its closure would cost as much as all the argument checks.
    try {
      return this.#read(key, options, 'value') as Promise<V | undefined>
    } catch (error) {
      return Promise.reject(error)
    }
  }

  getEntry<V = unknown>(key: Key, options: GetEntryOptions<Duration> = none): Promise<Entry<V> | undefined> {
    return promiseTry(() => this.#read(key, options, 'entry') as Promise<Entry<V> | undefined>)
  }

  has(key: Key, options: ReadOptions<Duration> = none): Promise<boolean> {
    return promiseTry(() => {
      const body = { ...this.#readBody(options), isHeaderRead: true }
      return this.#read(key, options, 'exists', body) as Promise<boolean>
    })
  }

  #read(
    key: Key,
    options: GetEntryOptions<Duration>,
    kind: ReadKind,
    body: ReadBody = options === none ? this.#defaultRead : this.#readBody(options),
  ): Promise<unknown> {
    if (options.tags !== undefined || options.allowStale !== undefined || this.#options.tags !== undefined)
      return this.#reads.read(kind, key, body, options)
    const map = this.#reads[kind]
    return (
      this.#operations.fromNearCache(key, body, options, map) ?? this.#operations.run(key, body, options, map)
    )
  }

  #readBody(options: ReadOptions<Duration>): ReadBody {
    const { consistency, isNear } = this.#options
    return { op: 'get', how: relaxedReadOf(options, consistency), isNear, keepsHead: this.#keepsHead }
  }

  set(key: Key, value: unknown, options?: UnconditionalSetOptions<Duration>): Promise<Written>
  set<V = unknown>(key: Key, value: V, options: SetOptions<Duration>): Promise<ConditionalResult<V>>
  set(key: Key, value: unknown, options: SetOptions<Duration> = none): Promise<ConditionalResult> {
    try {
      const body = setBody(value, this.#codec, options)
      return this.#tagged.applyTo(options)
        ? this.#tagged.set(key, body, options)
        : this.#write(key, body, options, written)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  del(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  del<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  del(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return promiseTry(() =>
      this.#write(key, { op: 'del', condition: conditionOf(options) }, options, existed),
    )
  }

  touch(key: Key, ttl: Duration, options?: UnconditionalOptions<Duration>): Promise<boolean>
  touch<V = unknown>(key: Key, ttl: Duration, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  touch(key: Key, ttl: Duration, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return promiseTry(() => {
      const condition = conditionOf(options)
      return this.#write(key, { op: 'touch', condition, ttl: checkedTtl(ttl) }, options, touched)
    })
  }

  persist(key: Key, options?: UnconditionalOptions<Duration>): Promise<boolean>
  persist<V = unknown>(key: Key, options: DelOptions<Duration>): Promise<ConditionalResult<V>>
  persist(key: Key, options: DelOptions<Duration> = none): Promise<boolean | ConditionalResult> {
    return promiseTry(() =>
      this.#write(key, { op: 'persist', condition: conditionOf(options) }, options, touched),
    )
  }

  #write<T>(
    key: Key,
    body: KeyCommandBody,
    options: OperationOptions<Duration>,
    unconditional: AnswerMapper<T>,
  ): Promise<T | ConditionalResult> {
    const map =
      body.condition.type === 'always'
        ? unconditional
        : (this.#reads.conditional as AnswerMapper<ConditionalResult>)
    return this.#operations.run<T | ConditionalResult>(key, body, options, map)
  }

  transact(
    changes: Iterable<Change<unknown, Duration>>,
    options: OperationOptions<Duration> = none,
  ): Promise<Transacted> {
    return promiseTry(() => {
      warnOfIgnoredTags(options, 'transact')
      const wanted = wireChanges(changes, this.#codec)
      if (wanted.some(({ op }) => op === 'set')) this.#tagged.refuseUntagged('transact')
      const [{ key }] = wanted as [WireChange]
      return this.#operations.run(key, { op: 'transact', changes: wanted }, options, transacted)
    })
  }

  shardOf(slot: number): GroupId {
    return this.#options.topology.groupOf(slot)
  }

  readRaw(keys: readonly Uint8Array[]): Promise<readonly (Value | null | undefined)[]> {
    return this.#raw.read(keys)
  }

  writeInOrder(writes: readonly RawWrite[], isShared = false): Promise<readonly Result[] | null> {
    return promiseTry(() => this.#raw.write(writes, isShared))
  }

  flush(): void {
    this.#options.calls.links.flushEarly()
  }

  get #raw(): RawOperations {
    const { calls, topology } = this.#options
    return (this.#rawOperations ??= new RawOperations(this.#operations, calls.drafts, topology))
  }

  runProgram(program: Program): Promise<ProgramResult | null> {
    this.#programs ??= new ProgramSender(this.#operations, this.#options.runtime)
    return this.#programs.run(program)
  }

  async getMany<V = unknown, K extends Key = string>(
    keys: Iterable<K>,
    options: GetManyOptions<Duration> = {},
  ): Promise<Map<K, V>> {
    // Validate the options before starting any read.
    this.#readBody(options)
    this.#reads.tagsOf(options)
    return getMany(this.#operations, keys, options, (key) => this.get<V>(key, options))
  }

  async setMany<K extends Key = string>(
    entries: Iterable<readonly [K, unknown]>,
    options: SetManyOptions<Duration> = {},
  ): Promise<Map<K, Written | QuorateError>> {
    // An invalid ttl is not specific to one key, so it rejects the whole call.
    ttlOf(options)
    const wanted = distinctEntries(entries)
    if (this.#tagged.applyTo(options)) return this.#tagged.setMany(wanted, options)
    return writeMany(this.#operations, wanted, (key, value) => this.set(key, value, options))
  }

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
    return scanValues(this.#options, this.#reads, prefix, options)
  }

  scanKeys(
    range: KeyRange,
    limit: number = limits.scanEntries,
    { timeout, signal }: Parameters<RawClient['scanKeys']>[2] = {},
  ): ReturnType<RawClient['scanKeys']> {
    const { topology } = this.#options
    return scanKeys(range, limit, {
      topology,
      fetch: (page) => this.#operations.keyPage(page, timeout, signal),
    })
  }

  countKeys(range: KeyRange, timeout?: number): ReturnType<RawClient['countKeys']> {
    const { topology } = this.#options
    return countKeys(range, { topology, fetch: (page) => this.#operations.keyPage(page, timeout) })
  }

  requestCopy(attempt: CopyAttempt): ReturnType<RawClient['requestCopy']> {
    return requestCopy(this.#options, attempt)
  }

  scanPage(request: PageRequest, options: OperationOptions): ReturnType<PageScanner['scanPage']> {
    return scanPage(request, this.#options.topology, (page) => this.#operations.page(page, options))
  }

  freshnessOf(key: Uint8Array, header: TagHeader, timeout: number): ReturnType<TagChecker['freshnessOf']> {
    this.#inspector ??= new TagInspector(this.#options)
    return this.#inspector.freshnessOf(key, header, timeout)
  }

  watch<V = unknown>(target: WatchTarget, options?: WatchOptions): Watch<V>
  watch<V = unknown>(target: WatchTarget<Uint8Array>, options?: WatchOptions): Watch<V, Uint8Array>
  watch(target: WatchTarget<Key>, options: WatchOptions = none): Watch<unknown, Key> {
    return this.#options.watches.open(target, options, this.#reads)
  }

  watchKeys(prefix: Uint8Array): ReturnType<RawClient['watchKeys']> {
    return this.#options.watches.openKeys(prefix)
  }

  async delMany<K extends Key = string>(
    keys: Iterable<K>,
    options: OperationOptions<Duration> = {},
  ): Promise<Map<K, boolean | QuorateError>> {
    return delMany(this.#options, keys, options, (key, each) => this.del(key, each))
  }

  async update<V = unknown>(
    key: Key,
    change: (value: V | undefined) => V | undefined | PromiseLike<V | undefined>,
    options: UpdateOptions<Duration> = {},
  ): Promise<Updated<V>> {
    const { attempts, evict } = options
    this.#tagged.refuseUntagged('update')
    warnOfIgnoredTags(options, 'update')
    // Validate all options before `change` runs.
    const checked = { ttl: ttlOf(options) || undefined, attempts, evict }
    const timeoutMs = checkedTimeout(options.timeout, this.#options.timeoutMs)
    const bytes = keyBytes(key)
    const access = this.#access.of<V>(bytes, options)
    const { scopes, queue, runtime } = this.#options
    const update = {
      name: keyName(bytes),
      access,
      change: withStoredForm(change, this.#codec, this.#reader),
      options: checked,
      queue,
      timers: runtime.timers,
    }
    return scopes.run({ timeoutMs, signal: options.signal }, (scope) => updateKey(update, scope))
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
    return this.#options.locks.lock(name, second, third)
  }

  lead(name: Key, work: LockedWork<unknown>, options?: LeadOptions<Duration>): Promise<void> {
    return this.#options.locks.lead(name, work, options)
  }

  keyspace<V>(prefix: string, options: KeyspaceOptions<Duration> = {}): Keyspace<V> {
    checkedPrefix(prefix)
    const { consistency, near = true, frozen = false, tags, tagScope } = options
    const ttl = ttlOf(options) || undefined
    const inherited = this.#options.retryInvalidations
    // The entries of another scope may lack the client's overflow tag.
    const isSameScope = tagScope === undefined || tagScope === this.#options.tagScope.name
    const own = {
      ...valueSettings(options, this.#options.events.warnOfBuffer, this.#options),
      consistency: checkedConsistency(consistency, this.#options.consistency),
      isNear: checkedFlag(near, 'near'),
      isFrozen: checkedFlag(frozen, 'frozen'),
      tags: tags === undefined ? undefined : withTags(NO_TAGS, tags),
      tagScope:
        tagScope === undefined
          ? this.#options.tagScope
          : new TagScope(checkedTagScope(tagScope), this.#options),
      retryInvalidations: checkedRetryInvalidations(
        options.retryInvalidations,
        isSameScope ? inherited : inherited !== false,
      ),
    }
    const isSame = Object.entries(own).every(
      ([name, value]) => this.#options[name as keyof typeof own] === value,
    )
    const cache = isSame ? this : new QuorateCache({ ...this.#options, ...own })
    return new PrefixedCache<V>(cache, cache.#tagged.commands, prefix, ttl)
  }

  /** Only a keyspace offers this, so that no call can empty the whole cluster by mistake. */
  async clearPrefix(prefix: Uint8Array, options: OperationOptions<Duration> = none): Promise<number> {
    assert(prefix.length > 0, 'a keyspace has an empty prefix')
    return clearKeys(this, prefix, options, checkedTimeout(options.timeout, this.#options.timeoutMs))
  }

  async health(options: OperationOptions<Duration> = {}): Promise<Health> {
    return healthOf(await this.status(options), this.#options.topology)
  }

  topology(): TopologyView {
    return topologyView(this.#options.topology)
  }

  on<Type extends keyof ClientEvents>(type: Type, listener: Listener<Type>): () => void {
    return this.#options.events.on(type, listener)
  }

  getOrSet<V = unknown>(
    key: Key,
    loader: Loader<V, LoadContext>,
    options: GetOrSetOptions<Duration> = none,
  ): Promise<V> {
    return this.#readThrough.getOrSet(key, loader, options)
  }

  invalidate(tags: string | readonly string[], options: InvalidateOptions<Duration> = none): Promise<void> {
    return this.#tagged.invalidate(tags, options)
  }

  invalidateAll(options: OperationOptions<Duration> = none): Promise<void> {
    return this.#tagged.invalidateAll(options)
  }

  moment(options: OperationOptions<Duration> = none): Promise<Moment> {
    return this.#tagged.moment(options)
  }

  async status(options: OperationOptions<Duration> = {}): Promise<readonly NodeReport[]> {
    if (this.#closing !== null) throw new QuorateError('CLOSED', 'not-done', 'the client was closed')
    const { runtime, calls, topology, timeoutMs } = this.#options
    const requestStatus: RequestStatus = (address, answered) =>
      calls.links.to(address).requestAdmin({ type: 'status' }, answered)
    return queryAllNodes({ runtime, topology, timeoutMs, requestStatus }, options)
  }

  async close({ timeout }: CloseOptions<Duration> = none): Promise<void> {
    if (timeout !== undefined && this.#closing === null) {
      const { scopes, retries, runtime, timeoutMs } = this.#options
      const maxMs = checkedTimeout(timeout, timeoutMs)
      retries.retryNow()
      await waitUntilIdle([this.#operations, scopes, retries], runtime.timers, maxMs)
    }
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#options.watches.close()
    this.#programs?.close()
    this.#operations.close()
    this.#options.scopes.close()
    await Promise.all([this.#options.locks.close(), this.#options.waiters.idle(CLOSE_LEASES_MS)])
    await this.#options.calls.close()
    this.#options.retries.close()
    this.#options.events.emit('close', { type: 'close' })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
