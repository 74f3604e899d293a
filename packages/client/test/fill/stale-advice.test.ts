// The advice of docs/guide/production.md, "Stale values".
import { describe, expect, test } from 'vitest'
import { inVirtualTime, sleep, slow } from '../support/loaders.ts'

describe.each(['staleIfError', 'staleWhileRevalidate'])('%s', (option) => {
  const optionsWith = (ms: number | undefined) => ({ ttl: 100, [option]: ms })

  test.each([
    { writerMs: 1_000, readerMs: 1_000, freshMs: 100 },
    { writerMs: 1_000, readerMs: 100, freshMs: 1_000 },
    { writerMs: 1_000, readerMs: undefined, freshMs: 1_100 },
    { writerMs: 1_000, readerMs: 1_050, freshMs: 50 },
  ])('written with $writerMs and read with $readerMs, a value is fresh for $freshMs ms', (row) =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      await cache.getOrSet('key', () => 'old', optionsWith(row.writerMs))
      const source = slow(cluster, 'new', 1)
      await sleep(cluster, row.freshMs - 20)
      for (const loads of [0, 1]) {
        await other.getOrSet('key', source.loader, optionsWith(row.readerMs))
        await sleep(cluster, 30)
        expect(source.calls).toBe(loads)
      }
    }),
  )
})

test.each([
  { keepLoading: undefined, values: ['old', 'old', 'old'] },
  { keepLoading: 10_000, values: ['old', 'new', 'new'] },
])(
  'with keepLoading $keepLoading, a loader that outlasts the timeout yields $values',
  ({ keepLoading, values }) =>
    inVirtualTime(async ({ cluster, cache }) => {
      const options = { ttl: 1_000, staleIfError: '10m', timeout: 3_000, keepLoading } as const
      await cache.getOrSet('key', () => 'old', options)
      for (const value of values) {
        await sleep(cluster, 2_000)
        expect(await cache.getOrSet('key', slow(cluster, 'new', 4_000).loader, options)).toBe(value)
      }
    }),
)
