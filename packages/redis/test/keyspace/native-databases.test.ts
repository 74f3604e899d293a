// `cache.database(n)` of the native client has the keys of the plain port's database n (docs/guide/client.md).
import { type Cache, type RedisDatabase, resolveCodec } from '@quorate/client'
import { KEEPS_TAG_HEADER } from '@quorate/protocol'
import { describe, expect, it, vi } from 'vitest'
import { startDatabases } from '../support/native-clients.ts'

vi.setConfig({ testTimeout: 60_000 })

const LARGE = 'x'.repeat(1_100_000)
const failureOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(() => 'resolved').catch((error: unknown) => error)

type Method = Exclude<keyof RedisDatabase, 'number'>
type Call = (database: RedisDatabase, key: string) => Promise<unknown>

/** Each way in which a call leaves an entry at the key. A method that stores nothing has none. */
const writes: Record<Method, readonly Call[]> = {
  set: [
    (db, key) => db.set(key, 1),
    (db, key) => db.set(key, 1, { evict: true, ttl: '1d' }),
    (db, key) => db.set(key, 1, { ifAbsent: true }),
    (db, key) => db.set(key, 1, { tags: ['a'] }),
    (db, key) => db.set(key, LARGE),
  ],
  setMany: [(db, key) => db.setMany([[key, 1]]), (db, key) => db.setMany([[key, 1]], { tags: ['a'] })],
  getOrSet: [
    (db, key) => db.getOrSet(key, () => 1),
    (db, key) => db.getOrSet(key, () => 1, { ttl: '1d', staleWhileRevalidate: '1d', tags: ['a'] }),
    (db, key) => db.getOrSet(key, () => LARGE, { allowLarge: true }),
    // The value is stale at once, so the reload in the background writes it.
    (db, key) =>
      db
        .set(key, 0, { ttl: '1h' })
        .then(() => db.getOrSet(key, () => 1, { ttl: '1d', staleWhileRevalidate: '1d' })),
  ],
  update: [
    (db, key) => db.update(key, () => 1),
    (db, key) => db.set(key, 0).then(() => db.update(key, () => 1, { ttl: '1d' })),
    (db, key) => db.set(key, 0).then(() => db.update(key, () => 1, { evict: true })),
    (db, key) => db.set(key, 0).then(() => db.update(key, () => LARGE)),
  ],
  transact: [
    (db, key) => db.transact([{ op: 'set', key, value: 1 }]),
    (db, key) => db.transact([{ op: 'replace', key, value: 1 }]),
  ],
  transaction: [
    (db, key) => db.transaction((tx) => tx.get(key).then(() => tx.set(key, 1, { evict: true }))),
    (db, key) => db.transaction((tx) => tx.set(db.keyspace(key.slice(0, 1)), key.slice(1), 1)),
  ],
  sortedSet: [(db, key) => db.sortedSet(key).add('a', 1)],
  list: [
    (db, key) => db.list(key, { ttl: '1d' }).push(1),
    (db, key) => db.transaction((tx) => tx.on(db.list(key)).push(1)),
    (db, key) =>
      db.transaction((tx) => (tx.on(db.list(`${key}-empty`)).trim(0, 0), tx.set(key, 1, { evict: true }))),
  ],
  hash: [(db, key) => db.hash(key).set('a', 1)],
  stringSet: [(db, key) => db.stringSet(key).add('a')],
  incr: [(db, key) => db.incr(key), (db, key) => db.incr(key, 1, { ttl: '1d' })],
  limit: [(db, key) => db.limit(key, { max: 1, window: '1d' })],
  touch: [(db, key) => db.set(key, 1).then(() => db.touch(key, '1d'))],
  persist: [(db, key) => db.set(key, 1, { ttl: '1d' }).then(() => db.persist(key))],
  lock: [(db, key) => db.lock(key, { ttl: '1d' })],
  lead: [
    (db, key) =>
      new Promise((resolve) => void db.lead(key, () => new Promise(() => resolve(0)), { ttl: '1d' })),
  ],
  keyspace: [
    (db, key) => db.keyspace(key.slice(0, 1), { codec: 'json', ttl: '1d' }).set(key.slice(1), 1),
    (db, key) =>
      db.keyspace(key.slice(0, 1), { tagScope: 'other:', tags: ['a'] }).getOrSet(key.slice(1), () => 1),
    (db, key) => db.keyspace(key.slice(0, 1), { near: false }).incr(key.slice(1)),
  ],
  get: [],
  getEntry: [],
  getMany: [],
  has: [],
  scan: [],
  watch: [],
  del: [],
  delMany: [],
  clear: [],
  invalidate: [],
  invalidateAll: [],
  moment: [],
}

/** Returns `evict` for each entry of database 0. */
async function pinsIn(cache: Cache): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {}
  // This codec also shows the entries of other tag scopes.
  const codec = Object.assign({ [KEEPS_TAG_HEADER]: true }, resolveCodec('raw'))
  for await (const { key, evict } of cache.keyspace('\0db16\0{16}', { codec }).scan()) found[key] = evict
  return found
}

function methodsOf(object: object | null): string[] {
  if (object === null || object === Object.prototype) return []
  const own = Object.getOwnPropertyNames(object).filter(
    (name) => typeof Reflect.get(object, name) === 'function',
  )
  return [
    ...own.filter((name) => name !== 'constructor'),
    ...methodsOf(Object.getPrototypeOf(object) as object | null),
  ]
}

it('a full database under noeviction, in a full cache, loses no entry that any call has written', async () => {
  const { cluster, wait, connectBoth } = await startDatabases({
    maxBytes: 8_000_000,
    settings: { shardBytesMin: 0 },
  })
  const { cache, ask } = await connectBoth()
  const database = cache.database(0)
  expect([...new Set(methodsOf(database))].toSorted()).toEqual(Object.keys(writes).toSorted())
  const keys: string[] = []
  for (const [method, calls] of Object.entries(writes))
    for (const [at, call] of calls.entries()) {
      keys.push(`${method}${at}`)
      await wait(call(database, `${method}${at}`))
    }
  await wait(cache.settled())
  for (const length of [20_000, 500])
    while ((await wait(failureOf(database.set(`filler${keys.length}`, 'x'.repeat(length))))) === 'resolved')
      keys.push(`filler${keys.length}`)
  const allPinned = Object.fromEntries(keys.map((key) => [key, false]))
  expect(await wait(pinsIn(cache))).toEqual(allPinned)

  const flood = Array.from({ length: 700 }, (_, at) => `flood${at}`)
  for (let at = 0; at < flood.length; at += 50)
    await wait(cache.setMany(flood.slice(at, at + 50).map((key) => [key, 'x'.repeat(20_000)])))
  await cluster.run(1_000)
  expect((await wait(Promise.all(flood.map((key) => cache.has(key))))).filter(Boolean).length).toBeLessThan(
    500,
  )
  expect(await wait(pinsIn(cache))).toEqual(allPinned)
  expect(await ask('GET incr0', `SET more ${'x'.repeat(2_000)}`)).toEqual([
    '1',
    expect.stringMatching(/^-OOM/),
  ])
})

describe('a full database', async () => {
  const start = async () => {
    const started = await startDatabases({ maxBytes: 200_000, settings: { shardBytesMin: 0 } })
    const { cache } = await started.connectBoth()
    await started.wait(cache.database(3).set('filler', 'x'.repeat(99_000)))
    return { ...started, cache }
  }
  const VALUE = 'x'.repeat(2_000)

  it('refuses a write at once with its number, and no write to another database', async () => {
    const { cluster, wait, cache } = await start()
    const startedAt = cluster.time.nowMs
    const calls = [3, 4].map((number) => failureOf(cache.database(number).set('key', VALUE)))
    const [full, other] = await wait(Promise.all(calls))
    expect(cluster.time.nowMs - startedAt).toBeLessThan(500)
    expect(full).toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-done',
      operation: 'set',
      key: 'key',
      hint: expect.stringContaining('--eviction-policy 3=allkeys-lru'),
    })
    expect(other).toBe('resolved')
    for (const error of [full, await wait(failureOf(cache.database(3).set('key', LARGE)))])
      expect(String(error)).toContain('database 3 has reached its limit')
    expect(cluster.machines.flatMap((machine) => machine.saw('database_full'))).toMatchObject([
      { database: 3 },
    ])
  })

  it('still returns the value that getOrSet has loaded, and takes it after a deletion', async () => {
    const { wait, cache } = await start()
    const database = cache.database(3)
    expect(await wait(database.getOrSet('key', () => VALUE, { whenAway: 'fail' }))).toBe(VALUE)
    expect(await wait(database.has('key'))).toBe(false)
    await wait(database.del('filler'))
    await wait(database.getOrSet('key', () => VALUE))
    expect(await wait(database.get('key'))).toBe(VALUE)
  })

  it('takes overwrites that fit one by one, although they would not fit side by side', async () => {
    const { wait, cache } = await start()
    const database = cache.database(5)
    const overwrites = Array.from({ length: 4 }, () =>
      database.transact([{ op: 'set', key: 'key', value: 'x'.repeat(40_000) }]),
    )
    expect(await wait(Promise.all(overwrites.map(failureOf)))).toEqual(overwrites.map(() => 'resolved'))
  })
})

it('Redis clients and the native client see each other’s keys, in the same database only', async () => {
  const { wait, connectBoth } = await startDatabases()
  const { cache, ask } = await connectBoth()
  const database = cache.database(2)
  await wait(
    database.setMany([
      ['text', 'ä'],
      ['object', { a: 1 }],
      ['large', LARGE],
    ]),
  )
  await wait(database.incr('counter', 5, { ttl: '1h' }))
  await wait(database.set('tagged', 1, { tags: ['a'] }))
  expect(await ask('DBSIZE', 'SELECT 2', 'DBSIZE')).toEqual([':0', '+OK', ':5'])
  expect(
    await ask('GET text', 'GET object', 'STRLEN large', 'INCR counter', 'TTL counter', 'GET tagged'),
  ).toEqual(['ä', '{"a":1}', `:${LARGE.length}`, ':6', ':3600', expect.stringMatching(/^-WRONGTYPE/)])
  const watch = database.watch({ prefix: 'from' })
  await wait(watch.ready)
  await ask('SET fromRedis hello EX 100', 'HSET hash field 1')
  expect((await wait(watch.next())).value).toMatchObject({ type: 'set', key: 'fromRedis', value: 'hello' })
  expect(await wait(database.getMany(['fromRedis', 'counter']))).toEqual(
    new Map<string, unknown>([
      ['fromRedis', 'hello'],
      ['counter', 6],
    ]),
  )
  expect(await wait(failureOf(database.get('hash')))).toMatchObject({ code: 'WRONG_TYPE', key: 'hash' })
  const elsewhere = [cache, cache.database(3), cache.database(2)].map((one) => one.has('fromRedis'))
  expect(await wait(Promise.all(elsewhere))).toEqual([false, false, true])

  await wait(cache.database(3).set('kept', 1))
  await wait(database.lock('lock'))
  expect(await wait(database.clear())).toBe(7)
  expect(await ask('DBSIZE', 'SELECT 3', 'GET kept')).toEqual([':0', '+OK', '1'])
  expect(await wait(database.has('lock'))).toBe(true)
})

it('a reader sees all keys of a database until `clear`, and none afterwards', async () => {
  const { wait, connectBoth } = await startDatabases()
  const { cache } = await connectBoth()
  const keys = Array.from({ length: 2_500 }, (_, at) => `key${at}`)
  await wait(cache.database(0).setMany(keys.map((key) => [key, 1])))
  const watch = cache.database(0).watch({ prefix: '' })
  await wait(watch.ready)
  const cleared = cache.database(0).clear()
  const sizes = new Set<number>()
  const ends = keys.toSorted().filter((_, at) => at === 0 || at === keys.length - 1)
  while (!sizes.has(0)) sizes.add((await wait(cache.database(0).getMany(ends))).size)
  expect([await wait(cleared), sizes]).toEqual([keys.length, new Set([2, 0])])
  expect((await wait(watch.next())).value).toEqual({ type: 'gap' })
})

it('a token’s prefix applies to the keys within a database, also to the lease of a background reload', async () => {
  const { cluster, wait, connectBoth } = await startDatabases()
  const { cache, ask } = await connectBoth({ tagScope: 'app:' }, ['app:'])
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  const database = cache.database(0)
  const options = { ttl: '1s', staleWhileRevalidate: '1h', tags: ['a'] } as const
  await wait(database.getOrSet('app:page', () => 'old', options))
  await cluster.run(2_000)
  expect(await wait(database.getOrSet('app:page', () => 'new', options))).toBe('old')
  await wait(cache.settled())
  expect([errors, await wait(database.get('app:page'))]).toEqual([[], 'new'])

  const refused = await wait(failureOf(database.set('other', 1)))
  expect(refused).toMatchObject({
    code: 'NOT_ALLOWED',
    key: 'other',
    message: expect.stringMatching(/the key "…"$/),
  })
  expect(await ask('SET other 1', 'SET app:key 1')).toEqual([expect.stringMatching(/^-NOPERM/), '+OK'])
  expect(await wait(failureOf(database.clear()))).toMatchObject({ code: 'NOT_ALLOWED', outcome: 'not-done' })
  expect(await wait(database.keyspace('app:').clear())).toBe(2)
})

it('the counters of one turn do not overtake its other writes', async () => {
  const { wait, connectBoth } = await startDatabases()
  const database = (await connectBoth()).cache.database(0)
  const set = async (value: number): Promise<boolean> => (await database.set('key', value)).applied
  const incr = (): Promise<unknown> => database.incr('key')
  await wait(set(0))
  expect(await wait(Promise.all([set(10), incr(), incr(), set(20), incr()]))).toEqual([
    true,
    11,
    12,
    true,
    21,
  ])
})
