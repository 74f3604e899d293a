// A database has the calls of the client, and shows the user's own keys everywhere (docs/guide/client.md). The tests with a Redis port,
// tokens and size limits are in packages/redis/test/keyspace/native-databases.test.ts.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import { decodeTaggedValue, type PageScanner, resultsByKey, slotOf, type TagChecker } from '@quorate/protocol'
import type { CallTrace, CommandTrace, OperationEvent, QuorateError } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache, type TestCacheOptions } from '../src/index.ts'

async function open(options?: TestCacheOptions) {
  const cache = await createTestCache({ timeout: '60s', ...options })
  onTestFinished(() => cache.close())
  return { cache, database: cache.database(1) }
}

const textOf = (key: Uint8Array | undefined): string => Buffer.from(key ?? []).toString()
const failureOf = (call: Promise<unknown>): Promise<QuorateError> =>
  call.then(
    () => expect.unreachable(),
    (error: QuorateError) => error,
  )

async function keysOf<K>(entries: AsyncIterable<{ readonly key: K }>): Promise<K[]> {
  const keys: K[] = []
  for await (const { key } of entries) keys.push(key)
  return keys
}

test('the number of a database is an integer from 0 to 15', async () => {
  const { cache } = await open()
  for (const number of [-1, 16, 32, 0.5, Number.NaN, '0', undefined])
    expect(() => cache.database(number as number)).toThrow(
      expect.objectContaining({ code: 'ARGUMENT_INVALID' }),
    )
  expect([cache.database(0).number, cache.database(15).number]).toEqual([0, 15])
  expect(() => cache.database(20)).toThrow('subtract 16: database(4) has the same keys')
})

test('any keys of a database change together, and results have the keys that the user wrote', async () => {
  const { cache, database } = await open()
  const users = database.keyspace<number>('user:')
  const watch = users.watch({ prefix: '' })
  await watch.ready
  const changes = ['{a}', '{b}', 'user:1'].map((key) => ({ op: 'set', key, value: 1 }) as const)
  expect(await database.transact(changes)).toMatchObject({ applied: true })
  expect((await watch.next()).value).toMatchObject({ type: 'set', key: '1' })
  expect(await keysOf(database.scan())).toEqual(['user:1', '{a}', '{b}'])
  expect((await keysOf(database.scan(Uint8Array.of(0x75)))).map(textOf)).toEqual(['user:1'])
  expect([users.prefix, await users.getMany(['1', '2'])]).toEqual(['user:', new Map([['1', 1]])])
  expect(await database.delMany(['{a}', 'c'])).toEqual(
    new Map([
      ['{a}', true],
      ['c', false],
    ]),
  )
  expect([await cache.has('user:1'), await users.clear(), await database.clear()]).toEqual([false, 1, 1])
})

test('errors, observers and traces show the key within the database, and its number', async () => {
  const seen = new Set<string>()
  const observer = ({ database, key }: OperationEvent): void =>
    void seen.add(`event ${database} ${textOf(key)}`)
  const { cache, database } = await open({ observer })
  for (const channel of ['call', 'command']) {
    const note = (given: unknown): void => {
      const trace = given as CallTrace | CommandTrace
      seen.add(`${channel} ${trace['db.namespace']} ${textOf(trace['quorate.key'])}`)
    }
    subscribe(`tracing:quorate:${channel}:start`, note)
    onTestFinished(() => void unsubscribe(`tracing:quorate:${channel}:start`, note))
  }
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  await database.keyspace('k', { codec: 'raw' }).set('ey', Uint8Array.of(0xc1))
  const failures = await Promise.all([
    failureOf(database.get('key')),
    failureOf(database.getMany(['key'])),
    failureOf(database.incr('key')),
    failureOf(database.update('key', () => 1)),
    failureOf(database.lock('key')),
    failureOf(database.scan('key').next()),
    failureOf(database.watch({ key: 'key' }, { current: true }).next()),
  ])
  expect(failures.map(({ key }) => key)).toEqual(failures.map(() => 'key'))
  await database.del('key')
  errors.push(await failureOf(database.getOrSet('key', () => database.getOrSet('key', () => 1))))
  await database.getOrSet('key', () => Symbol('no value'))
  errors.push(
    await failureOf(
      database.transact([
        { op: 'del', key: 'key' },
        { op: 'check', key: 'key' },
      ]),
    ),
  )
  await database.set('key', 1, { ttl: '1m' })
  await database.getOrSet('key', () => 2, { ttl: '1h', staleWhileRevalidate: '1h' })
  await cache.settled()
  expect(errors).toMatchObject([0, 1, 2].map(() => ({ key: 'key' })))
  expect(inspect([failures, errors], { depth: 5, showHidden: true })).not.toContain('db17')
  const keys = ['key', '\0fill:key']
  const expected = ['call 1 ', 'call 1 key', ...keys.flatMap((key) => [`command 1 ${key}`, `event 1 ${key}`])]
  expect(seen).toEqual(new Set(expected))
})

test('a database shares the tags and the near cache of its client', async () => {
  const attempts: number[] = []
  const { cache, database } = await open({ nearCacheBytes: 1_000_000, consistency: 'lease' })
  await Promise.all([database.set('a', 1, { tags: ['t'] }), cache.set('b', 1, { tags: ['u'] })])
  await Promise.all([cache.invalidate('t'), database.invalidate('u')])
  expect([await database.get('a'), await cache.get('b')]).toEqual([undefined, undefined])
  await Promise.all([database.set('key', 'database'), cache.set('key', 'cache')])
  const observer = (event: OperationEvent): void => void attempts.push(event.attempts)
  for (let read = 0; read < 20 && attempts.at(-1) !== 0; read += 1)
    expect([await cache.get('key'), await database.get('key', { observer })]).toEqual(['cache', 'database'])
  expect(attempts.at(-1)).toBe(0)
  await (await cache.connect()).database(1).set('key', 'changed')
  expect(await database.get('key')).toBe('changed')
})

test('a database that is first used in an outage behaves as its client does, and works afterwards', async () => {
  const { cache, database } = await open()
  await cache.goAway()
  expect(await failureOf(database.get('key'))).toMatchObject({
    code: 'CANNOT_CONNECT',
    operation: 'get',
    key: 'key',
  })
  expect(await database.getOrSet('key', () => 1)).toBe(1)
  expect(await database.limit('key', { max: 1, window: '1m', whenAway: 'allow' })).toMatchObject({
    away: true,
  })
  expect((await resultsByKey(database.setMany([['key', 1]]))).get('key')).toMatchObject({
    code: 'CANNOT_CONNECT',
  })
  const watch = database.watch({ key: 'key' })
  await cache.comeBack()
  await watch.ready
  await database.set('key', 2)
  expect((await watch.next()).value).toMatchObject({ key: 'key', value: 2 })
})

test('closing the client ends a database’s calls that wait through an outage', async () => {
  const { cache, database } = await open()
  await cache.goAway()
  const [watch, lead] = [database.watch({ key: 'key' }), database.lead('name', () => undefined)]
  const lock = failureOf(database.lock('name'))
  await cache.close()
  expect([await watch.next(), await lead]).toEqual([{ done: true, value: undefined }, undefined])
  expect([(await lock).code, (await failureOf(database.get('key'))).code]).toEqual(['CLOSED', 'CLOSED'])
})

test('a scan and a watch of the whole cache leave out the databases', async () => {
  const { cache, database } = await open()
  await database.set('job', 1)
  await cache.setMany([
    ['a', 1],
    ['\0db3\0spread', 1],
    ['{17}same-slot', 1],
  ])
  expect((await keysOf(cache.scan())).toSorted()).toEqual(['a', '{17}same-slot'])
  const watch = cache.watch({ prefix: '' }, { current: true })
  const next = async () => (await watch.next()).value
  expect(new Set([(await next()).key, (await next()).key])).toEqual(new Set(['a', '{17}same-slot']))
  expect(await next()).toEqual({ type: 'current' })
  await database.del('job')
  await cache.del('{17}same-slot')
  expect(await next()).toMatchObject({ type: 'gone', key: '{17}same-slot' })
})

test('a scan of the whole cache needs few pages to pass large databases, and keeps its limit', async () => {
  const { cache, database } = await open()
  const names = Array.from({ length: 3_000 }, (_, at) => `key${at}`)
  await database.setMany(names.map((name) => [name, 1]))
  await cache.setMany(names.slice(0, 100).map((name) => [`\0db3\0{17}${name}`, 1]))
  await cache.setMany([
    ['{17}a', 1],
    ['{17}b', 1],
  ])
  let pages = 0
  const observer = ({ result }: OperationEvent): void => void (pages += result?.type === 'page' ? 1 : 0)
  expect(await keysOf(cache.scan('', { limit: 1, observer }))).toEqual(['{17}a'])
  expect(pages).toBeGreaterThan(0)
  expect(pages).toBeLessThan(12)
})

test("the key browser finds the tag scope of a database's entry by its name", async () => {
  const { cache, database } = await open()
  const shop = database.keyspace('shop:', { tagScope: 'shop:' })
  await shop.set('page', 1, { tags: ['a'] })
  const raw = cache as unknown as PageScanner & TagChecker
  const prefix = Buffer.from('\0db17\0{17}shop:page')
  const slot = slotOf(prefix)
  const { entries } = await raw.scanPage(
    { prefix, slots: [slot, slot], after: new Uint8Array(0), limit: 1 },
    {},
  )
  const freshness = () => raw.freshnessOf(prefix, decodeTaggedValue(entries[0].value.bytes), 5_000)
  expect(await freshness()).toBe('fresh')
  await shop.invalidate('a')
  expect(await freshness()).toBe('dead')
})
