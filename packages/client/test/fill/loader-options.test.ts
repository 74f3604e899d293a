// Loaders that set their time to live, outlive their callers, or find nothing.
import { expect, expectTypeOf, test } from 'vitest'
import type { Duration, LoadContext } from '../../src/index.ts'
import { inVirtualTime, slow } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'

const expiring =
  (ttl: Duration) =>
  ({ setTtl }: LoadContext) => {
    setTtl(ttl)
    return 'token'
  }

test('a loader can set the ttl of its value, and a value that has already expired is not stored', () =>
  inVirtualTime(async ({ cache }) => {
    await cache.getOrSet('a', expiring('30s'), { ttl: '1h', staleWhileRevalidate: '5s' })
    expect((await cache.getEntry('a'))?.ttl).toBeCloseTo(30_000, -2)
    expect(await cache.getOrSet('b', expiring(-1))).toBe('token')
    expect(await cache.get('b')).toBeUndefined()
    expect(await ending(cache.getOrSet('c', expiring(NaN)))).toMatchObject({ code: 'ARGUMENT_INVALID' })
  }))

test('with keepLoading, a slow value is stored after its caller has timed out', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const source = slow(cluster, 'slow', 6_000)
    expect(await ending(cache.getOrSet('a', source.loader, { keepLoading: '2m' }))).toMatchObject({
      code: 'TIMEOUT',
    })
    expect(await other.getOrSet('a', () => 'other')).toBe('slow')
    expect(source.signal?.aborted).toBe(false)
  }))

test('a loader that outlives its caller is aborted when keepLoading expires or the client closes', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const source = slow(cluster, 'slow', 6_000)
    const options = { timeout: 100, keepLoading: 500 }
    await ending(cache.getOrSet('a', source.loader, options))
    expect(await other.getOrSet('a', () => 'other')).toBe('other')
    expect(source.signal?.reason).toMatchObject({ code: 'TIMEOUT' })
    await ending(cache.getOrSet('b', source.loader, options))
    await cache.close({ timeout: 0 })
    expect(source.signal?.reason).toMatchObject({ code: 'CLOSED' })
  }))

test('the loader of a typed keyspace may return undefined', () =>
  inVirtualTime(async ({ cache }) => {
    const names = cache.keyspace<string>('n:')
    const found = await names.getOrSet('a', async () => new Map<string, string>().get('a'))
    expect(found).toBeUndefined()
    expectTypeOf(found).toEqualTypeOf<string | undefined>()
    expectTypeOf(await names.getOrSet('a', () => 'Ada')).toEqualTypeOf<string>()
  }))
