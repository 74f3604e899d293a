// A page of a test cache depends on the rows that its loader read, as on a real cluster (docs/guide/tags.md).
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache } from '../src/index.ts'

test.each(['the client', 'a database'])('a page ends with a tagged row of %s', async (place) => {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const rows = place === 'a database' ? cache.database(1) : cache
  let price = 1
  const page = () => cache.getOrSet('page', () => rows.getOrSet('row', () => price, { tags: ['row:1'] }))
  await page()
  price = 2
  expect(await page()).toBe(1)
  await cache.invalidate('row:1')
  expect(await page()).toBe(2)
})

test('a page does not keep a row that is past its ttl', async () => {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const row = (price: number) => cache.getOrSet('row', () => price, { ttl: '1m', staleWhileRevalidate: '1h' })
  await row(1)
  await cache.advanceTime('2m')
  expect(await cache.getOrSet('page', () => row(2))).toBe(2)
})
