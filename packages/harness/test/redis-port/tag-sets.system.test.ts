// Libraries keep a set of keys for each tag, and read it only to invalidate. If a full cache evicts the set first, old pages are served.
import { expect, it, onTestFinished } from 'vitest'
import { startWithClients } from '../support/redis-test-server.ts'

const MAX_BYTES = 12 * 1_048_576
const PAGE = 'x'.repeat(50_000)
const range = (count: number): number[] => [...Array(count).keys()]

it('a full cache keeps the unread sets of tags while a crawler writes as much as it holds', async () => {
  const server = await startWithClients({ maxBytes: MAX_BYTES, clientsAt: 'cluster' })
  onTestFinished(() => server.close())
  const { redis } = server
  let crawled = 0
  const crawl = async (bytes: number): Promise<void> => {
    for (let written = 0; written < bytes; written += 5 * PAGE.length)
      await Promise.all(range(5).map(() => redis.set(`other:${(crawled += 1)}`, PAGE, 'EX', 900)))
  }
  await crawl(MAX_BYTES)
  const tags = range(20).map((at) => `tag:${at}`)
  await Promise.all(tags.map((tag) => redis.sadd(tag, 'page')))
  await redis.set('unread', 'page')
  await crawl(MAX_BYTES)
  await expect.poll(() => redis.exists('unread')).toBe(0)
  expect(await Promise.all(tags.map((tag) => redis.smembers(tag)))).toEqual(tags.map(() => ['page']))
})
