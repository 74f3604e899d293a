// The types of the operations on entries. The file is compiled, and never run.
import {
  type Cache,
  type Change,
  type ChangeCondition,
  type ConditionalResult,
  type DelOptions,
  type Duration,
  durationMs,
  type Entry,
  type GetEntryOptions,
  type GetManyOptions,
  type GetOrSetOptions,
  type IncrOptions,
  type InvalidateOptions,
  type Key,
  type Keyspace,
  type KeyspaceOptions,
  type LeadOptions,
  type LimitOptions,
  type LimitResult,
  type LoadContext,
  type Loader,
  type LoaderContext,
  type Lock,
  type LockContext,
  type LockedWork,
  type Locking,
  type LockOptions,
  type Moment,
  type OperationOptions,
  type QuorateError,
  type ReadOptions,
  type RedisDatabase,
  type Scanned,
  type ScanOptions,
  type SetManyOptions,
  type SetOptions,
  type Tagging,
  type TagOptions,
  type Transacted,
  type Transaction,
  type TtlOption,
  type UnconditionalOptions,
  type UnconditionalSetOptions,
  type UnreadableOption,
  type Updated,
  type UpdateOptions,
  type Watch,
  type WatchEvent,
  type WatchOptions,
  type WatchTarget,
  type Written,
} from 'quorate'

interface User {
  readonly name: string
  readonly born?: number
}

export async function operations(cache: Cache, key: Key): Promise<void> {
  const call: OperationOptions = { timeout: 1_000, signal: new AbortController().signal }
  const reading: ReadOptions = { ...call, consistency: 'stale', maxAge: 500 }
  const user: User | undefined = await cache.get<User>(key, reading)
  const entry: Entry<User> | undefined = await cache.getEntry<User>(key)
  const facts: readonly [number | undefined, number | undefined, number | undefined] = [
    entry?.version,
    entry?.expiresAt,
    entry?.age,
  ]
  const life: TtlOption = { ttl: 60_000 }
  const always: UnconditionalSetOptions = { ...life, evict: false }
  const written: Written = await cache.set(key, user, always)
  const version: number = written.version
  const condition: SetOptions = { ...life, ifVersion: version, evict: true }
  const result: ConditionalResult<User> = await cache.set<User>(key, { name: 'Ada' }, condition)
  if (result.applied) console.log(result.version)
  else console.log(result.value?.name, result.valueOmitted)
  const none: UnconditionalOptions = { ...call }
  const whether: boolean[] = [await cache.del(key, none), await cache.touch(key, 1), await cache.persist(key)]
  const if7: DelOptions = { ifVersion: 7 }
  const lost: ConditionalResult[] = [await cache.del(key, if7), await cache.touch(key, 1, if7)]
  const sum: number = await cache.incr(key, 2, call)
  const updating: UpdateOptions = { ...life, attempts: 3 }
  const updated: Updated<User> = await cache.update<User>(key, (old) => ({ name: old?.name ?? '' }), updating)
  const loader: Loader<User> = async ({ signal }: LoaderContext) => {
    signal.throwIfAborted()
    return { name: 'Ada' }
  }
  const filling: GetOrSetOptions = { ...life, staleWhileRevalidate: 1_000, lease: 500 }
  const loaded: User = await cache.getOrSet(key, loader, filling)
  console.log(facts, whether, lost, sum, updated.applied, loaded.born)
}

export async function transactions(cache: Cache): Promise<boolean> {
  const condition: ChangeCondition = { ifVersion: 7 }
  const changes: Change[] = [
    { op: 'set', key: '{u7}order', value: 'lamp', ifAbsent: true, ttl: 1_000, evict: false },
    { op: 'replace', key: '{u7}stock', value: 4, ...condition },
    { op: 'touch', key: '{u7}a', ttl: 1_000 },
    ...(['del', 'persist', 'check'] as const).map((op) => ({ op, key: `{u7}${op}` })),
  ]
  const { applied, version }: Transacted = await cache.transact(changes, { timeout: 1_000 })
  const window: IncrOptions = { ttl: 60_000 }
  const count: number = await cache.incr('requests', 1, window)
  const half: ScanOptions = { slots: [0, 8_191] }
  for await (const { ttl } of cache.scan('user:', half)) console.log(ttl?.toFixed())
  const left: number | undefined = (await cache.getEntry('code'))?.ttl
  return applied && version > count && left !== undefined
}

export async function manyKeys(cache: Cache): Promise<void> {
  const options: SetManyOptions = { ttl: 1_000, evict: true }
  const set: Map<string, Written | QuorateError> = await cache.setMany([['a', 1]], options)
  const gone: Map<string, boolean | QuorateError> = await cache.delMany(['a'])
  const hits: Map<string, User> = await cache.getMany<User>(['a'])
  const scanning: ScanOptions = { limit: 10 }
  const entries: AsyncIterable<Scanned<User>> = cache.scan<User>('user:', scanning)
  for await (const { key, value, version } of entries)
    console.log(key.length, value.name, version, set.size, gone.size, hits.size)
  const space: KeyspaceOptions = { codec: 'json', ttl: 1_000 }
  const users: Keyspace<User> = cache.keyspace<User>('user:', space)
  const ada: User | undefined = await users.get('ada')
  await users.set('ada', { name: ada?.name ?? 'Ada' })
  // @ts-expect-error -- a keyspace holds what its type says
  await users.set('ada', 5)
}

export async function presence(cache: Cache, ttl: string): Promise<number> {
  const large: GetOrSetOptions = { allowLarge: true, ttl: durationMs(ttl, 'ttl') }
  await cache.getOrSet('report', () => 'text', large)
  const isThere: boolean = await cache.has('report', { consistency: 'lease' })
  const users = cache.keyspace('user:')
  return isThere && (await users.has('1')) ? users.clear() : 0
}

export async function unreadable(cache: Cache): Promise<void> {
  const skipping: UnreadableOption = { onUnreadable: (error, key) => console.log(error.code, key.length) }
  const many: GetManyOptions = skipping
  await cache.getMany(['a'], many)
  for await (const { evict } of cache.scan('a', skipping)) console.log(evict === false)
  await cache.watch({ prefix: 'a' }, skipping).ready
}

export async function loaders(cache: Cache): Promise<string | undefined> {
  const load: Loader<string, LoadContext> = ({ setTtl, tag, signal }) => {
    setTtl('1h')
    tag('user:1', ['shop:2'])
    return String(signal.aborted)
  }
  const options: GetOrSetOptions<Duration> = { ttl: '10m', keepLoading: '1m', tags: [] }
  await cache.getOrSet('report', load, options)
  const users = cache.keyspace<{ name: string }>('user:', { tags: ['users'], tagScope: 'user:' })
  return (await users.getOrSet('1', () => undefined as { name: string } | undefined))?.name
}

export function staleIfError(cache: Cache): Promise<string | undefined> {
  return cache.getOrSet('user:1', () => 'Ada', { ttl: 60_000, staleIfError: 3_600_000, awayAfter: 100 })
}

export async function tags(cache: Cache): Promise<readonly string[] | undefined> {
  const tagging: Tagging = cache
  const since: Moment = await tagging.moment()
  const tagged: TagOptions = { tags: ['news'], since, allowStale: true }
  await cache.set('page', 'text', { ...tagged, ttl: '1h' })
  const softly: InvalidateOptions = { stale: true }
  await tagging.invalidate(['news'], softly)
  await tagging.invalidate('news')
  await tagging.invalidateAll()
  const reading: GetEntryOptions = { allowStale: true, tags: ['path:/news'] }
  const entry = await cache.getEntry('page', reading)
  console.log(entry?.stale, entry?.moment?.length)
  return entry?.tags
}

export async function limit(cache: Cache): Promise<number> {
  const rule: LimitOptions = { max: 5, window: '1m', cost: 2 }
  const { allowed, remaining, resetMs }: LimitResult = await cache.limit('logins', rule)
  await cache.keyspace('rate:').limit('logins', { max: 5, window: 1_000 })
  return allowed ? remaining : resetMs
}

export async function locks(cache: Cache, signal: AbortSignal): Promise<number> {
  const locking: Locking = cache
  const leading: LeadOptions = { ttl: 15_000, holder: 'web-1', signal }
  const waiting: LockOptions = { ...leading, timeout: 0 }
  const lock: Lock = await locking.lock('import', waiting)
  await lock.release()
  await using held = await cache.lock('import')
  const work: LockedWork<number> = ({ token }: LockContext) => token
  await cache.lead('cron', work, leading)
  held.signal.throwIfAborted()
  return (await cache.lock('a', work)) + (await cache.lock('b', waiting, work)) + held.token
}

export async function watches(cache: Cache, signal: AbortSignal): Promise<readonly WatchEvent[]> {
  const target: WatchTarget = { prefix: 'room:' }
  const options: WatchOptions = { current: true, renewals: true, signal }
  const watch: Watch = cache.watch(target, options)
  await watch.ready
  const seen: WatchEvent[] = []
  for await (const change of watch) seen.push(change)
  const rooms = cache.keyspace<{ guests: number }>('room:')
  for await (const change of rooms.watch({ key: '7' }, { cursor: watch.cursor })) {
    if (change.type === 'set') console.log(change.value.guests, change.ttl?.toFixed(), change.cursor.length)
    else if (change.type === 'gone') console.log(change.key.length, change.version, change.why === 'evicted')
    else if (change.type === 'gap' || change.type === 'current') break
  }
  return seen
}

export async function databases(cache: Cache): Promise<number> {
  const shop: RedisDatabase = cache.database(0)
  const accounts = shop.keyspace<{ balance: number }>('account:', { ttl: '1h' })
  const pay = async (tx: Transaction): Promise<number> => {
    const balance = ((await tx.get(accounts, 'ada'))?.balance ?? 0) - 3
    tx.set(accounts, 'ada', { balance })
    tx.del('cart')
    return balance
  }
  await shop.setMany([['a', 1]]).catch((error: QuorateError) => error.results?.get('a'))
  return (await shop.transaction(pay, { timeout: '5s' })) + shop.number + (await shop.clear())
}
