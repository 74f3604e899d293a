// A client that is closed lets its earlier calls end first.
import { expect, test } from 'vitest'
import type { Client } from '../src/index.ts'
import { inVirtualTime, openTwo as open, sleep, slow, timed } from './support/loaders.ts'
import { ending } from './support/scripted.ts'

const closed = { code: 'CLOSED', outcome: 'not-done' }

test('close lets pending writes, updates and loads finish, and returns as soon as they have', async () => {
  const { cluster, cache, other, run } = await open()
  const writes = Array.from({ length: 20 }, (_, at) => ending(cache.set(`last ${at}`, at)))
  const updates = [1, 2, 3].map(() => ending(cache.update<number>('count', (count = 0) => count + 1)))
  const load = ending(cache.getOrSet('page', slow(cluster, 'loaded', 300).loader))
  const batch = cache.setMany(
    Array.from({ length: 50 }, (_, at) => [`batch ${at}`, 'x'.repeat(100_000)] as const),
  )
  const begun = cluster.time.nowMs
  await run(cache.close())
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

test('close with the timeout 0 ends all operations at once, even while an earlier close is waiting for them', async () => {
  const { cluster, cache, other, run } = await open()
  const hanging = [cache, other].map((one) =>
    ending(one.update('key', () => new Promise<number>(() => undefined))),
  )
  await cluster.time.run(20)
  const begun = cluster.time.nowMs
  const gentle = cache.close({ timeout: 60_000 })
  await cluster.time.run(100)
  await run(Promise.all([cache.close({ timeout: 0 }), gentle, other.close({ timeout: 0 })]))
  expect(cluster.time.nowMs - begun).toBeLessThan(150)
  expect(await Promise.all(hanging)).toEqual([closed, closed])
  expect(await ending(cache.close({ timeout: -1 }))).toEqual({ ok: undefined })
})

test('close refuses an invalid timeout, and the client stays usable', async () => {
  const { cache, run } = await open()
  for (const timeout of [-1, Number.NaN, 60_001])
    expect(await run(ending(cache.close({ timeout })))).toMatchObject({ code: 'ARGUMENT_INVALID' })
  await run(cache.set('key', 1))
  expect(await run(cache.get('key'))).toBe(1)
})

test('await using lets a write finish, and waits for a hung function no longer than the timeout of the client', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const write = ending(cache.set('key', 1))
    const hanging = ending(
      cache.update('hung', () => new Promise<number>(() => undefined), { timeout: 60_000 }),
    )
    const { ms } = await timed(cluster, async () => cache[Symbol.asyncDispose]())
    expect([await write, await hanging, await other.get('key')]).toMatchObject([{ ok: {} }, closed, 1])
    expect(ms).toBeGreaterThanOrEqual(5_000)
    expect(ms).toBeLessThan(5_050)
  }))

test('while close waits, it refuses every new call, unless it was given a timeout', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    for (const one of [cache, other]) void one.getOrSet('slow', slow(cluster, 1).loader)
    const closing = [cache.close(), other.close({ timeout: 1_000 })]
    const calls = [cache, cache.keyspace('own:', { codec: 'json' })].flatMap((keys) => [
      keys.get('key'),
      keys.set('key', 1),
      keys.del('key'),
      keys.incr('key'),
      keys.getOrSet('key', () => 1),
      keys.update('key', () => 1),
      keys.invalidate('tag'),
      keys.scan().next(),
    ])
    const ends = await Promise.all([...calls, cache.admin.view()].map((call) => ending<unknown>(call)))
    expect(ends).toEqual(ends.map(() => closed))
    expect(await other.incr('key')).toBe(1)
    await Promise.all(closing)
  }))

type Enclosing = (cache: Client, inner: () => Promise<number>) => Promise<unknown>
const enclosingCalls = Object.entries<Enclosing>({
  getOrSet: (cache, inner) => cache.getOrSet('outer', inner),
  update: (cache, inner) => cache.update('outer', inner),
  transaction: (cache, inner) => cache.transaction(async (tx) => tx.set('outer', await inner())),
})

test.each(enclosingCalls)('the function of an earlier %s may still call the closing client', (_, call) =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const calling = call(cache, () => sleep(cluster, 50).then(() => cache.incr('inner', 7)))
    await Promise.all([cache.close(), calling])
    expect([await other.get('inner'), await other.get('outer')]).toEqual([7, 7])
  }),
)

test.each(enclosingCalls)('close does not wait for the function of %s that calls it', (_, call) =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const ended = new Promise((resolve) => cache.on('close', resolve))
    const inner = async (): Promise<number> => {
      let hasWritten = false
      void cache.set('inner', 1).then(() => (hasWritten = true))
      await cache.close()
      return hasWritten ? 7 : 0
    }
    const { ms } = await timed(cluster, () => Promise.all([call(cache, inner), ended]))
    expect([await other.get('outer'), ms < 100]).toEqual([7, true])
  }),
)
