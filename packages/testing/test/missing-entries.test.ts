// What is missing for `get` is missing for every call (docs/internals/tags.md, "Conditions").
import type { Cache } from '@quorate/client'
import { VACANT } from '@quorate/protocol'
import { describe, expect, onTestFinished, test } from 'vitest'
import { queueIdOf } from '../../client/src/calls/queue-id.ts'
import { createTestCache, type TestCache } from '../src/index.ts'

const large = { text: 'x'.repeat(1_050_000) }
const notApplied = { applied: false, version: 0, value: undefined }

async function open(): Promise<TestCache> {
  const cache = await createTestCache()
  // Some loaders never end.
  onTestFinished(() => cache.close({ timeout: 0 }))
  return cache
}

/** Each stores something at `key` that `get` misses. Some resolve with its version. */
const hidden: Record<string, (cache: TestCache, view: Cache) => Promise<number | void>> = {
  'an invalidated entry': async (cache, view) => {
    const { version } = await view.set('key', 5, { ttl: '1h', tags: ['t'] })
    await cache.invalidate('t')
    return version
  },
  'a softly invalidated entry': async (cache, view) => {
    const { version } = await view.set('key', 5, { ttl: '1h', tags: ['t'], allowStale: true })
    await cache.invalidate('t', { stale: true })
    return version
  },
  'an invalidated large value': async (cache, view) => {
    const { version } = await view.set('key', large, { ttl: '1h', tags: ['t'] })
    await cache.invalidate('t')
    return version
  },
  'a load': (_, view) =>
    new Promise<void>((started) => {
      view.getOrSet('key', () => new Promise(() => started())).catch(() => undefined)
    }),
  'a Redis WATCH': async (_, view) => (await view.set('key', VACANT, { ttl: '1m' })).version,
  'a stale value': async (cache, view) => {
    await view.getOrSet('key', () => 5, { ttl: '1m', staleIfError: '1h' })
    const entry = await view.getEntry('key')
    await cache.advanceTime('2m')
    return entry?.version
  },
  'a large stale value': async (cache, view) => {
    await view.getOrSet('key', () => large, { ttl: '1m', staleIfError: '1h', allowLarge: true })
    await cache.advanceTime('2m')
  },
}

describe.each(Object.keys(hidden))('%s', (name) => {
  async function prepared(): Promise<{ cache: TestCache; version: number }> {
    const cache = await open()
    return { cache, version: (await hidden[name](cache, cache)) ?? 1 }
  }

  test('is not brought back, and does not count as an entry', async () => {
    const { cache, version } = await prepared()
    expect(await cache.set('key', 1, { ifPresent: true })).toEqual(notApplied)
    expect(await cache.set('key', large, { ifPresent: true })).toEqual(notApplied)
    expect(await cache.set('key', 1, { ifVersion: version, tags: ['t'] })).toEqual(notApplied)
    expect(await cache.del('key', { ifPresent: true })).toEqual(notApplied)
    expect([await cache.touch('key', '1d'), await cache.persist('key')]).toEqual([false, false])
    const check = { op: 'check', key: 'key', ifPresent: true } as const
    expect(await cache.transact([check])).toEqual({ applied: false, version: 0 })
    expect(await cache.get('key')).toBeUndefined()
  })

  test.each<[string, (cache: Cache) => Promise<unknown>, unknown]>([
    ['ifAbsent', (cache) => cache.set('key', 1, { ifAbsent: true }), { value: 1 }],
    ['a large ifAbsent', (cache) => cache.set('key', large, { ifAbsent: true }), { value: large }],
    ['incr', (cache) => cache.incr('key'), { value: 1 }],
    [
      'incr with a ttl',
      (cache) => cache.incr('key', 2, { ttl: '1d' }),
      { value: 2, ttl: expect.closeTo(86_400_000, -4) },
    ],
    [
      'limit',
      (cache) => cache.limit('key', { max: 1, window: '1d' }),
      { value: { quorateLimit: [expect.anything()] } },
    ],
    [
      'transact',
      (cache) => cache.transact([{ op: 'set', key: 'key', value: 1, ifAbsent: true }]),
      { value: 1 },
    ],
    ['replace', (cache) => cache.transact([{ op: 'replace', key: 'key', value: 1 }]), { value: 1 }],
  ])('is replaced by %s, and passes on no deadline', async (_, write, expected) => {
    const { cache } = await prepared()
    await write(cache)
    const entry = await cache.getEntry('key')
    expect(entry).toMatchObject(expected as object)
    expect(entry?.ttl ?? Infinity).toBeGreaterThan(3_600_000)
  })

  test('is replaced in a database too', async () => {
    const cache = await open()
    const database = cache.database(2) as unknown as Cache
    await hidden[name](cache, database)
    expect(await database.set('key', 1, { ifPresent: true })).toEqual(notApplied)
    expect(await database.incr('key')).toBe(1)
  })
})

test('del removes an invalidated entry, and reports only an entry that get finds', async () => {
  const cache = await open()
  await cache.setMany(
    [
      ['ended', 1],
      ['soft', 1],
    ],
    { tags: ['t'], allowStale: true },
  )
  await cache.set('valid', 1, { tags: ['other'] })
  await cache.invalidate('t', { stale: true })
  expect([...(await cache.delMany(['ended', 'soft', 'valid'])).values()]).toEqual([false, false, true])
  expect(await cache.getEntry('soft', { allowStale: true })).toBeUndefined()
})

test.each([5, large])('a tagged entry that get finds exists for every call (%#)', async (value) => {
  const cache = await open()
  const { version } = await cache.set('key', value, { tags: ['t'] })
  expect(await cache.set('key', 1, { ifAbsent: true })).toMatchObject({ applied: false, version })
  await expect(cache.incr('key')).rejects.toMatchObject({ code: 'NOT_A_NUMBER' })
  expect(await cache.touch('key', '1h')).toBe(true)
  expect(await cache.getEntry('key')).toMatchObject({
    value,
    tags: ['t'],
    ttl: expect.closeTo(3_600_000, -4),
  })
  expect(await cache.transact([{ op: 'persist', key: 'key', ifPresent: true }])).toMatchObject({
    applied: true,
  })
  expect(await cache.set('key', 6, { ifPresent: true })).toMatchObject({ applied: true })
  expect(await cache.get('key')).toBe(6)
})

test('the entry of another scope exists for conditions', async () => {
  const cache = await open()
  const { version } = await cache.keyspace('a:', { tagScope: 'other:' }).set('key', 5, { tags: ['t'] })
  expect(await cache.set('a:key', 1, { ifAbsent: true })).toEqual({ ...notApplied, version })
  expect([await cache.touch('a:key', '1h'), await cache.del('a:key')]).toEqual([true, true])
})

test('with allowStale, a softly invalidated entry can be reloaded by its version', async () => {
  const cache = await open()
  const version = await hidden['a softly invalidated entry'](cache, cache)
  const options = { ifVersion: version as number, tags: ['t'], allowStale: true }
  expect(await cache.set('key', 6, options)).toMatchObject({ applied: true })
})

test('later writes of the key wait while a write checks tags', async () => {
  const cache = await open()
  await cache.set('key', 'old', { tags: ['t'] })
  const [first] = await Promise.all([
    cache.set('key', 'first', { ifPresent: true }),
    cache.set('key', 'last'),
  ])
  expect([first.applied, await cache.get('key')]).toEqual([true, 'last'])
  await hidden['an invalidated entry'](cache, cache)
  const counts = await Promise.all([cache.incr('key'), cache.incr('key'), cache.del('key')])
  expect([counts[0] + counts[1], counts[2], await cache.get('key')]).toEqual([3, true, undefined])
})

test('a write that checks tags keeps the bytes that it was called with', async () => {
  const cache = await open()
  await hidden['an invalidated entry'](cache, cache)
  const [raw, bytes] = [cache.keyspace('k', { codec: 'raw' }), Uint8Array.of(1)]
  const write = raw.set('ey', bytes, { ifAbsent: true })
  bytes[0] = 2
  await write
  expect(await raw.get('ey')).toEqual(Uint8Array.of(1))
})

test('a write over a placeholder keeps the late loader from storing', async () => {
  const cache = await open()
  const [started, row] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
  const load = cache.getOrSet('key', () => (started.resolve(), row.promise))
  await started.promise
  expect(await cache.set('key', 'mine', { ifAbsent: true })).toMatchObject({ applied: true })
  row.resolve('late')
  await load
  expect(await cache.get('key')).toBe('mine')
})

test('the codec raw gets the bytes of a tagged value without their header, and only until an invalidation', async () => {
  const cache = await open()
  const raw = cache.keyspace('raw:', { codec: 'raw' })
  await raw.set('key', Uint8Array.of(1, 2), { tags: ['t'] })
  expect(await raw.get('key')).toEqual(Uint8Array.of(1, 2))
  await cache.invalidate('t')
  expect([await raw.get('key'), await Array.fromAsync(raw.scan())]).toEqual([undefined, []])
})

test.each([{}, { tags: ['t'] }])('getOrSet with %j refuses the key of a held lock', async (options) => {
  const cache = await open()
  const inside = cache.lock('key', () => cache.getOrSet('key', () => 1, options))
  await expect(inside).rejects.toMatchObject({ code: 'WRONG_TYPE', message: expect.stringContaining('lock') })
  expect(await cache.getOrSet('key', () => 1)).toBe(1)
})

test('an update that writes nothing reports no version for a key that is being loaded', async () => {
  const cache = await open()
  const [started, row] = [Promise.withResolvers<void>(), Promise.withResolvers<number>()]
  const load = cache.getOrSet('key', () => (started.resolve(), row.promise))
  await started.promise
  expect(await cache.update('key', () => undefined)).toEqual({ applied: false, version: 0, value: undefined })
  row.resolve(1)
  await load
})

describe.each<[string, (cache: Cache) => Promise<unknown>]>([
  ['set', (cache) => cache.set('key', 'new', { ifPresent: true })],
  ['a large set', (cache) => cache.set('key', large, { ifPresent: true })],
  ['transact', (cache) => cache.transact([{ op: 'del', key: 'key', ifPresent: true }])],
])('%s with ifPresent', (_, write) => {
  test('keeps a running load from storing its older value', async () => {
    const cache = await open()
    expect(await cache.getOrSet('key', async () => (await write(cache), 'old'))).toBe('old')
    expect(await cache.get('key')).toBeUndefined()
  })

  test.each([[[]], [['t']]])('removes a stale value with the tags %j', async (tags) => {
    const cache = await open()
    const options = { ttl: '1m', staleWhileRevalidate: '1h', ...(tags.length > 0 && { tags }) } as const
    await cache.getOrSet('key', () => 'old', options)
    await (tags.length > 0 ? cache.invalidate(tags, { stale: true }) : cache.advanceTime('2m'))
    await write(cache)
    expect(await cache.getOrSet('key', () => 'new', options)).toBe('new')
  })
})

test.each<[string, (cache: Cache, at: number) => Promise<unknown>, boolean, unknown]>([
  ['touch', (cache, at) => cache.touch('key', 60_000 + at), true, true],
  ['ifAbsent', async (cache) => (await cache.set('key', 2, { ifAbsent: true })).value, true, 1],
  [
    'a set without tags',
    async (cache, at) => (await cache.set('key', at, { ifPresent: true })).applied,
    true,
    true,
  ],
  ['touch after an invalidation', (cache) => cache.touch('key', '1m'), false, false],
])('200 concurrent calls of %s on a tagged entry share one check', async (_, call, isValid, expected) => {
  let reads = 0
  const cache = await open()
  const client = await cache.connect({
    observer: ({ op, key }) => void (reads += Number(op === 'get' && key.length === 3)),
  })
  await cache.set('key', 1, { tags: ['t'] })
  await cache.invalidate(isValid ? 'other' : 't')
  const results = await Promise.all(Array.from({ length: 200 }, (_call, at) => call(client, at)))
  expect([new Set(results), reads]).toEqual([new Set([expected]), 1])
})

test('two keys that share a queue do not share a check', async () => {
  const cache = await open()
  const keys = ['user:78055', 'user:343421']
  expect(new Set(keys.map((key) => queueIdOf(Buffer.from(key)))).size).toBe(1)
  for (const key of keys) await cache.set(key, 1, { tags: [key] })
  await cache.invalidate('user:78055')
  expect(await Promise.all(keys.map((key) => cache.touch(key, '1d')))).toEqual([false, true])
})
