// `update` writes its value and its `ttl` at once, so no write of another client can come between the two.
import type { Cache, Keyspace } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

const LARGE = 'x'.repeat(1_100_000)

async function open() {
  const cache = await createTestCache({ timeout: '60s' })
  onTestFinished(() => cache.close())
  return { cache, other: await cache.connect() }
}

test.each<[string, (cache: Cache) => Keyspace<number>, { ttl?: '1m' }]>([
  ['the cache', (cache) => cache.keyspace('n:'), { ttl: '1m' }],
  ['a database', (cache) => cache.database(3).keyspace('n:'), { ttl: '1m' }],
  ['a keyspace with a ttl', (cache) => cache.keyspace('n:', { ttl: '1m' }), {}],
])('200 updates with a ttl in %s all expire, beside another client’s incr', async (where, keysOf, options) => {
  const { cache, other } = await open()
  const counters = keysOf(cache)
  const withoutTtl = (where === 'a database' ? other.database(3) : other).keyspace<number>('n:')
  const keys = Array.from({ length: 200 }, (_, at) => String(at))
  await withoutTtl.setMany(keys.map((key) => [key, 0]))
  await Promise.all(
    keys.map(async (key) => {
      // The increment follows the update's write as closely as another client can.
      const increment = async (): Promise<void> => {
        while ((await withoutTtl.get(key)) === 0);
        await withoutTtl.incr(key)
      }
      await Promise.all([increment(), counters.update(key, (count = 0) => count + 10, options)])
    }),
  )
  expect(new Set((await counters.getMany(keys)).values())).toEqual(new Set([11]))
  await cache.advanceTime('61s')
  expect((await counters.getMany(keys)).size).toBe(0)
})

test('an update to a large value that loses to another write leaves that write’s time to live alone', async () => {
  const { cache, other } = await open()
  await cache.set('key', 0)
  const change = async (value: unknown): Promise<string | undefined> =>
    value === 0 ? other.incr('key').then(() => LARGE) : undefined
  expect(await cache.update('key', change, { ttl: '1m' })).toMatchObject({ applied: false, value: 1 })
  await cache.advanceTime('61s')
  expect(await cache.get('key')).toBe(1)
})

test('a watch never sees the value of an update without its ttl, whether the value is large or not', async () => {
  const { cache } = await open()
  await cache.set('key', 0)
  const watch = cache.watch({ key: 'key' }, { renewals: true })
  await watch.ready
  for (const value of [1, LARGE, `${LARGE}!`, 2]) {
    const { version } = await cache.update('key', () => value, { ttl: '1m' })
    expect((await watch.next()).value).toMatchObject({ type: 'set', version })
  }
})
