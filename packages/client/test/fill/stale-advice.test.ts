// The advice of docs/guide/production.md, "Stale values".
import { describe, expect, test } from 'vitest'
import { inVirtualTime, sleep, slow } from '../support/loaders.ts'

describe.each(['staleIfError', 'staleWhileRevalidate'])('%s', (option) => {
  const optionsWith = (ms: number | undefined) => ({ ttl: 100, [option]: ms })

  test.each([1_000, 100, undefined, 1_050])(
    'written with 1000 and read with %s, a value is fresh for its ttl',
    (readerMs) =>
      inVirtualTime(async ({ cluster, cache, other }) => {
        await cache.getOrSet('key', () => 'old', optionsWith(1_000))
        const source = slow(cluster, 'new', 1)
        await sleep(cluster, 80)
        for (const loads of [0, 1]) {
          await other.getOrSet('key', source.loader, optionsWith(readerMs))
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
