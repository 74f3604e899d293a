// What pages of hundreds and thousands of tagged rows cost (docs/internals/tags.md, "Many tags").
import { expect, test } from 'vitest'
import type { FakeCluster } from '../support/fake-cluster.ts'
import { inVirtualTime, setRoundTrip, timed } from '../support/loaders.ts'
import { range, Shop } from '../support/pages.ts'

const ROUND_TRIP_MS = 10

async function costOf(cluster: FakeCluster, call: () => Promise<unknown>) {
  setRoundTrip(cluster, ROUND_TRIP_MS)
  cluster.received.length = 0
  const { end, ms } = await timed(cluster, call)
  const reads = cluster.received.flatMap(({ request }) => (request.type === 'read' ? request.keys : []))
  return { end, roundTrips: Math.round(ms / ROUND_TRIP_MS), reads: reads.length }
}

test(
  '200 pages of 200 rows are stored at their first load, hit in two round trips, and end with exactly their own rows',
  () =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const shop = new Shop()
      const pages = range(200).map((at) => ({ key: `page:${at}`, ids: range(200, 5 * at) }))
      const loadAll = () => Promise.all(pages.map(({ key, ids }) => shop.total(cache, key, ids)))
      const stored = async () => [...(await other.getMany(pages.map(({ key }) => key))).keys()]
      expect(await loadAll()).toEqual(pages.map(() => 200))
      expect(await stored()).toHaveLength(200)
      const hit = () => costOf(cluster, () => shop.total(other, 'page:0', []))
      expect(await hit()).toEqual({ end: 200, roundTrips: 2, reads: 2 })

      await shop.raise(cache, 500)
      expect(await stored()).toEqual(pages.filter(({ ids }) => !ids.includes(500)).map(({ key }) => key))
      expect(await hit()).toEqual({ end: 200, roundTrips: 2, reads: 201 })
    }),
  180_000,
)

test(
  'a page of 5,000 rows is cached, and any tag of their kind ends it and the page that read it',
  () =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const shop = new Shop()
      const page = () => shop.total(cache, 'page', range(5_000), { tags: ['page:1'] })
      expect(await page()).toBe(5_000)
      expect(await costOf(cluster, page)).toEqual({ end: 5_000, roundTrips: 2, reads: 3 })
      await shop.page(cache, 'site', page)
      await other.invalidate(['page:2', 'user:1'])
      expect(await other.getEntry('site')).toMatchObject({ value: 5_000, tags: ['page:1', 'row:*'] })
      await shop.raise(other, 4_999)
      expect(await other.getMany(['page', 'site'])).toEqual(new Map())
      expect([await page(), await other.get('page')]).toEqual([5_001, 5_001])
    }),
  180_000,
)
