// Writes that start late keep their order, through a client and a real node (docs/guide/consistency.md, "Order of writes").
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
