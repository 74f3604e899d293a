// A client that is closed with a timeout lets what is under way end first.
import { expect, test } from 'vitest'
import { openTwo as open, slow } from '../support/loaders.ts'
import { ending } from '../support/scripted.ts'

const closed = { code: 'CLOSED', outcome: 'not-done' }

test('close with a timeout lets pending writes, updates and loads finish, and returns as soon as they have', async () => {
  const { cluster, cache, other, run } = await open()
  const writes = Array.from({ length: 20 }, (_, at) => ending(cache.set(`last ${at}`, at)))
  const updates = [1, 2, 3].map(() => ending(cache.update<number>('count', (count = 0) => count + 1)))
  const load = ending(cache.getOrSet('page', slow(cluster, 'loaded', 300).loader))
  const batch = cache.setMany(
    Array.from({ length: 50 }, (_, at) => [`batch ${at}`, 'x'.repeat(100_000)] as const),
  )
  const begun = cluster.time.nowMs
  await run(cache.close({ timeout: 5_000 }))
  expect(cluster.time.nowMs - begun).toBeLessThan(400)
  for (const end of await Promise.all([...writes, ...updates, load])) expect(end).toHaveProperty('ok')
  expect([...(await batch).values()].every((result) => 'applied' in result)).toBe(true)
  expect(await run(other.get('count'))).toBe(3)
  expect(await run(other.get('page'))).toBe('loaded')
  expect(await ending(cache.get('page'))).toEqual(closed)
})

test('close waits no longer than its timeout, also for a background reload', async () => {
  const { cluster, cache, other, run } = await open()
  const hanging = ending(cache.update('key', () => new Promise<number>(() => undefined)))
  const begun = cluster.time.nowMs
  await run(cache.close({ timeout: 1_000 }))
  expect(cluster.time.nowMs - begun).toBeLessThan(1_050)
  expect(await hanging).toEqual(closed)
  const times = { ttl: 1_000, staleWhileRevalidate: 60_000 }
  await run(other.getOrSet('stale', () => 'old', times))
  await cluster.time.run(1_500)
  expect(await run(other.getOrSet('stale', () => new Promise<string>(() => undefined), times))).toBe('old')
  const idleAt = cluster.time.nowMs
  await run(other.close({ timeout: 1_000 }))
  expect(cluster.time.nowMs - idleAt).toBeLessThan(1_050)
})

test('close without a timeout ends all operations at once, even while an earlier close is waiting for them', async () => {
  const { cluster, cache, other, run } = await open()
  const hanging = [cache, other].map((one) =>
    ending(one.update('key', () => new Promise<number>(() => undefined))),
  )
  await cluster.time.run(20)
  const begun = cluster.time.nowMs
  const gentle = cache.close({ timeout: 60_000 })
  await cluster.time.run(100)
  await run(Promise.all([cache.close(), gentle, other.close()]))
  expect(cluster.time.nowMs - begun).toBeLessThan(150)
  expect(await Promise.all(hanging)).toEqual([closed, closed])
  expect(await ending(cache.close({ timeout: -1 }))).toEqual({ ok: undefined })
})

test('close refuses an invalid timeout, and the client stays usable', async () => {
  const { cache, run } = await open()
  for (const timeout of [0, -1, Number.NaN, 60_001])
    expect(await run(ending(cache.close({ timeout })))).toMatchObject({ code: 'ARGUMENT_INVALID' })
  await run(cache.set('key', 1))
  expect(await run(cache.get('key'))).toBe(1)
})
