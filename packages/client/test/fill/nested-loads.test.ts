// The calls inside a loader share its time for a slow cluster (docs/correctness.md, rule 47).
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { outerBudget } from '../../src/fill/recursion-guard.ts'
import { type Cache, connect } from '../../src/index.ts'
import { inVirtualTime, setRoundTrip, sleep, slow } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'
import { createStalling } from '../support/stalling.ts'

const row = () => 'row'

async function loadRows(cache: Cache, count: number, prefix = 'row'): Promise<void> {
  for (let index = 0; index < count; index += 1) await cache.getOrSet(`${prefix}:${index}`, row)
}

test('a loader that needs half of the timeout ends in time, however its calls are nested', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 26, max: 2_000 }), fc.boolean(), (roundTripMs, isParallel) =>
      inVirtualTime(async ({ cluster, cache, other }) => {
        setRoundTrip(cluster, roundTripMs)
        const part = (key: string) => other.getOrSet(key, () => loadRows(cache, 3, key).then(row))
        const page = async () => {
          const parts = isParallel
            ? await Promise.all([part('a'), part('b')])
            : [await part('a'), await part('b')]
          await sleep(cluster, 2_500)
          return parts
        }
        expect(await cache.getOrSet('page', page)).toEqual(['row', 'row'])
      }),
    ),
    {
      numRuns: 10,
      examples: [
        [150, false],
        [600, true],
      ],
    },
  )
})

test('parallel waits count once', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 200)
    const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j']
    await cache.getOrSet('page', () => Promise.all(keys.map((key) => cache.getOrSet(key, row))))
    expect((await cache.getMany(keys)).size).toBe(keys.length)
  }))

test('on a healthy cluster, the last of many inner calls still stores and hits', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 6)
    const page = () => loadRows(cache, 200).then(() => cache.getOrSet('row:199', () => 'loaded again'))
    expect(await cache.getOrSet('page', page)).toBe('row')
  }))

const cacheRows = (cache: Cache, count: number) =>
  cache.setMany(Array.from({ length: count }, (_, index) => [`row:${index}`, 'cached'] as const))

/** Reads the rows in turn, and resolves with the number of loaders that ran. */
async function countQueries(cache: Cache, count: number): Promise<number> {
  let queries = 0
  const query = () => (queries += 1)
  for (let index = 0; index < count; index += 1) await cache.getOrSet(`row:${index}`, query)
  return queries
}

test.each([
  { rows: 100, roundTripMs: 30, timeout: 5_000 },
  { rows: 40, roundTripMs: 96, timeout: 5_000 },
  { rows: 15, roundTripMs: 46, timeout: 1_000 },
])(
  '$rows hits of $roundTripMs ms spend the budget of no enclosing loader',
  ({ rows, roundTripMs, timeout }) =>
    inVirtualTime(async ({ cluster, cache }) => {
      await cacheRows(cache, rows)
      setRoundTrip(cluster, roundTripMs)
      const page = () => cache.getOrSet('part', () => countQueries(cache, rows))
      expect(await cache.getOrSet('page', page, { timeout })).toBe(0)
    }),
)

test.each([
  { cached: 0, roundTripMs: 30, timeout: 5_000 },
  { cached: 200, roundTripMs: 104, timeout: 5_000 },
  { cached: 200, roundTripMs: 54, timeout: 1_000 },
])(
  '200 rows at $roundTripMs ms, $cached of them cached, leave the loader half of its time',
  ({ cached, roundTripMs, timeout }) =>
    inVirtualTime(async ({ cluster, cache }) => {
      await cacheRows(cache, cached)
      setRoundTrip(cluster, roundTripMs)
      const page = () =>
        loadRows(cache, 200)
          .then(() => sleep(cluster, timeout / 2))
          .then(row)
      expect(await cache.getOrSet('page', page, { timeout })).toBe('row')
    }),
)

test.each(['before', 'after'])(
  'a stall of the application %s a read is sent spends no budget',
  async (when) => {
    const { cluster, runtime, stall } = await createStalling(5)
    const { time } = cluster
    const cache = await time.until(connect(cluster.addresses, { runtime }))
    await time.until(cacheRows(cache, 20))
    let start: (() => void) | undefined
    const page = cache.getOrSet('page', async () => {
      await new Promise<void>((resolve) => void (start = resolve))
      return countQueries(cache, 20)
    })
    await time.run(100)
    start?.()
    if (when === 'after') await time.run(2)
    await stall(3_000)
    expect(await time.until(page)).toBe(0)
  },
)

test('an application that stalls all the time still gives up on a slow cluster', async () => {
  const { cluster, runtime, stall } = await createStalling()
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime }))
  const page = ending(
    cache.getOrSet('page', () => {
      setRoundTrip(cluster, 1_000)
      return countQueries(cache, 20)
    }),
  )
  await cluster.time.run(100)
  for (let turn = 0; turn < 25; turn += 1) await stall(200)
  expect(await cluster.time.until(page)).toEqual({ ok: 20 })
})

test('once the budget is spent, only an inner call with whenAway fail waits for the cluster', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('key', 'cached')
    setRoundTrip(cluster, 600)
    const page = async () => {
      await loadRows(cache, 2)
      return [await cache.getOrSet('key', row), await cache.getOrSet('key', row, { whenAway: 'fail' })]
    }
    expect(await cache.getOrSet('page', page)).toEqual(['row', 'cached'])
  }))

test('work that outlives its loader is not limited', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('key', 'cached')
    setRoundTrip(cluster, 1_000)
    let inner: Promise<string> | undefined
    await cache.getOrSet('page', () => void (inner = cache.getOrSet('key', row)))
    expect(await inner).toBe('cached')
  }))

test('a load that keepLoading continues after the deadline uses the cluster again', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('key', 'cached')
    setRoundTrip(cluster, 600)
    let loading: Promise<string> | undefined
    const page = async () => {
      await Promise.all([loadRows(cache, 2), sleep(cluster, 5_000)])
      return cache.getOrSet('key', row)
    }
    await ending(cache.getOrSet('page', () => (loading = page()), { keepLoading: '1m' }))
    expect(await loading).toBe('cached')
  }))

test('the hint for a slow loader names keepLoading', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const call = cache.getOrSet('key', slow(cluster, 'row', 200).loader, { timeout: 100 })
    await expect(call).rejects.toHaveProperty('hint', expect.stringContaining('keepLoading'))
  }))

test('work that outlives its loader has no budget, so repeated refreshes build no chain of budgets', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const unrelated = cache.getOrSet('unrelated', slow(cluster, 'row', 500).loader)
    const budgets: Promise<unknown>[] = []
    await cache.getOrSet('page', () => budgets.push(sleep(cluster, 100).then(outerBudget)))
    expect(await Promise.all(budgets)).toEqual([null])
    await unrelated
  }))
