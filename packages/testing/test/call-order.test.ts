// Calls of several steps keep their order, through a client and a real node (docs/guide/consistency.md, "Order of calls").
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

const LARGE = 'old'.padEnd(2 ** 21)

async function open() {
  const cache = await createTestCache({ timeout: '60s' })
  onTestFinished(() => cache.close())
  return cache
}

test('a large value neither overtakes a small one, nor is overtaken', async () => {
  const cache = await open()
  await Promise.all([cache.set('a', LARGE), cache.del('a'), cache.set('b', 'small'), cache.set('b', LARGE)])
  expect([await cache.has('a'), (await cache.get<string>('b'))?.length]).toEqual([false, LARGE.length])
})

test('the writes of a database keep their order, whatever their methods', async () => {
  const cache = await open()
  const database = cache.database(1)
  await Promise.all([
    database.set('a', 1, { tags: ['tag'] }),
    database.setMany([['a', 2]]),
    database.incr('a'),
    database.setMany([['b', 1]], { tags: ['tag'] }),
    database.delMany(['b']),
    database.set('c', LARGE),
    database.transact([{ op: 'set', key: 'c', value: 4 }]),
  ])
  expect([...(await database.getMany(['a', 'b', 'c']))]).toEqual([
    ['a', 3],
    ['c', 4],
  ])
})

test('an invalidation does not overtake a tagged setMany of a database', async () => {
  const cache = await open()
  await cache.set('warm', 1, { tags: ['tag'] })
  const database = cache.database(1)
  await Promise.all([database.setMany([['a', 1]], { tags: ['tag'] }), database.invalidate('tag')])
  expect(await database.get('a')).toBeUndefined()
})

test('a del waits until an earlier read has fetched its large value', async () => {
  const cache = await open()
  await cache.set('a', LARGE)
  const [value] = await Promise.all([cache.get<string>('a'), cache.del('a')])
  expect(value?.length).toBe(LARGE.length)
})

test('a near cache serves no key whose write is unfinished', async () => {
  const cache = await open()
  const near = await cache.connect({ consistency: 'lease', nearCacheBytes: 2 ** 20 })
  await near.set('a', 'old')
  let isHit = false
  const observer = ({ attempts }: { attempts: number }): void => void (isHit = attempts === 0)
  await expect
    .poll(async () => (await near.get('a', { observer }), isHit), { interval: 1, timeout: 30_000 })
    .toBe(true)
  const [, value] = await Promise.all([near.set('a', 'new'), near.get('a')])
  expect(value).toBe('new')
})

test.each(['keyspace', 'database'])(
  'clear of a %s comes after the earlier calls under its prefix',
  async (kind) => {
    const cache = await open()
    const keys = kind === 'keyspace' ? cache.keyspace<string>('k:') : cache.database(1)
    await keys.set('read', LARGE)
    const read = keys.get('read')
    await Promise.all([
      keys.set('a', 'a'),
      keys.set('b', 'b', { tags: ['tag'] }),
      keys.set('c', LARGE),
      keys.clear(),
    ])
    expect(await Array.fromAsync(keys.scan(), ({ key }) => key)).toEqual([])
    expect((await read)?.length).toBe(LARGE.length)
  },
)
