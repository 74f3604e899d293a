// `update` writes its value and its `ttl` at once, so no write of another client can come between the two.
import { setImmediate } from 'node:timers/promises'
import type { Cache, Keyspace } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../../src/index.ts'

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
])(
  '200 updates with a ttl in %s all expire, beside another client’s incr',
  async (where, keysOf, options) => {
    const { cache, other } = await open()
    const counters = keysOf(cache)
    const withoutTtl = (where === 'a database' ? other.database(3) : other).keyspace<number>('n:')
    const keys = Array.from({ length: 200 }, (_, at) => String(at))
    await withoutTtl.setMany(keys.map((key) => [key, 0]))
    for (const [at, key] of keys.entries()) {
      // The increment starts up to seven turns after the update, so that some increments arrive right behind the update's write.
      const increment = async (): Promise<void> => {
        for (let turn = 0; turn < at % 8; turn += 1) await setImmediate()
        await withoutTtl.incr(key)
      }
      await Promise.all([counters.update(key, (count = 0) => count + 10, options), increment()])
    }
    expect(new Set((await counters.getMany(keys)).values())).toEqual(new Set([11]))
    await cache.advanceTime('61s')
    expect((await counters.getMany(keys)).size).toBe(0)
  },
)

test('an update to a large value that loses to another write leaves that write’s time to live alone', async () => {
  const { cache, other } = await open()
  await cache.set('key', 0)
  const change = async (value: unknown): Promise<string | undefined> =>
    value === 0 ? other.incr('key').then(() => LARGE) : undefined
  expect(await cache.update('key', change, { ttl: '1m' })).toMatchObject({ applied: false, value: 1 })
  await cache.advanceTime('61s')
  expect(await cache.get('key')).toBe(1)
})

test('an update with a ttl is one change, whether the old and the new value are large or not', async () => {
  const { cache } = await open()
  await cache.set('key', 0)
  const watch = cache.watch({ key: 'key' }, { renewals: true })
  await watch.ready
  for (const value of [1, LARGE, `${LARGE}!`, 2]) {
    const { version } = await cache.update('key', () => value, { ttl: '1m' })
    expect((await watch.next()).value).toMatchObject({ type: 'set', version })
    const entry = await cache.getEntry('key')
    expect([entry?.value === value, entry?.ttl]).toEqual([true, expect.closeTo(60_000, -5)])
  }
})
