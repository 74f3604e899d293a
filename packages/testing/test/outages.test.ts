// Takes a test cache away and brings it back (docs/guide/testing.md, "Outages").
import type { Cache } from '@quorate/client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestCache, type TestCache, type TestCacheOptions } from '../src/index.ts'

const away = { code: 'CANNOT_CONNECT', outcome: 'not-done' }

/** With this timeout, a call that waited for its deadline would fail with another message, and make its test time out. */
async function open(options?: TestCacheOptions) {
  const cache = await createTestCache({ timeout: '60s', ...options })
  onTestFinished(() => cache.close())
  return cache
}

function eventsOf(cache: Cache): string[] {
  const events: string[] = []
  cache.on('away', ({ error }) => events.push(`away ${error.code}`))
  cache.on('back', () => events.push('back'))
  return events
}

test('while the node is away, the operations of all clients fail without being sent, and the entries stay', async () => {
  const cache = await open()
  const other = await cache.connect()
  await cache.set('key', 1, { ttl: '1h' })
  for (let outage = 0; outage < 2; outage += 1) {
    await cache.goAway()
    for (const client of [cache, other]) {
      await expect(client.get('key')).rejects.toThrow('not sent, because the test cache is away')
      await expect(client.set('key', 2)).rejects.toMatchObject(away)
      await expect(client.scan().next()).rejects.toMatchObject(away)
    }
    expect(await cache.health()).toMatchObject({ status: 'unavailable' })
    await cache.comeBack()
    expect([await cache.get('key'), await other.get('key')]).toEqual([1, 1])
  }
})

test('getOrSet and limit follow whenAway', async () => {
  const cache = await open()
  await cache.goAway()
  expect(await cache.getOrSet('key', () => 1, { tags: ['tag'] })).toBe(1)
  await expect(cache.getOrSet('key', () => 1, { whenAway: 'fail' })).rejects.toMatchObject(away)
  const rule = { max: 1, window: '1m' } as const
  expect(await cache.limit('rate', { ...rule, whenAway: 'allow' })).toMatchObject({
    allowed: true,
    away: true,
  })
  expect(await cache.limit('rate', { ...rule, whenAway: 'refuse' })).toMatchObject({ allowed: false })
  await cache.comeBack()
  expect(await cache.getOrSet('key', () => 2)).toBe(2)
})

test('getOrSet does not wait for awayAfter, and staleIfError serves a value only while the node answers', async () => {
  const cache = await open()
  const options = { ttl: '1s', staleIfError: '1h', awayAfter: '50s', tags: ['tag'] } as const
  const failing = () => Promise.reject(new Error('the source is down'))
  await cache.getOrSet('key', () => 'old', options)
  await cache.advanceTime('2s')
  await expect(cache.getOrSet('key', () => cache.goAway().then(failing), options)).rejects.toThrow('is down')
  await expect(cache.getOrSet('key', failing, options)).rejects.toThrow('is down')
  expect(await cache.getOrSet('key', () => 'not stored', options)).toBe('not stored')
  await cache.comeBack()
  // The outage has kept the first reload from releasing its lease.
  await cache.advanceTime('3s')
  expect(await cache.getOrSet('key', failing, options)).toBe('old')
})

test('a failed invalidation has arrived when comeBack resolves', async () => {
  const cache = await open()
  const other = await cache.connect()
  await cache.set('key', 1, { tags: ['tag'] })
  await cache.goAway()
  await expect(cache.invalidate('tag')).rejects.toMatchObject({ outcome: 'unknown' })
  await cache.advanceTime('3s')
  await cache.comeBack()
  expect(await other.get('key')).toBeUndefined()
})

test('a failed del has removed a loaded value when comeBack resolves, but no other entry', async () => {
  const cache = await open()
  const other = await cache.connect()
  await Promise.all([cache.getOrSet('row', () => 'old'), cache.incr('counter')])
  await cache.goAway()
  for (const key of ['row', 'counter'])
    await expect(cache.del(key)).rejects.toMatchObject({ ...away, outcome: 'unknown' })
  await cache.comeBack()
  expect([await other.get('row'), await other.get('counter')]).toEqual([undefined, 1])
})

test('each client emits away and back once, also a lazy client that connects during the outage', async () => {
  const cache = await open()
  const own = eventsOf(cache)
  await cache.comeBack()
  await Promise.all([cache.goAway(), cache.goAway()])
  expect(own).toEqual(['away CANNOT_CONNECT'])
  await expect(cache.connect()).rejects.toMatchObject(away)
  const late = await cache.connect({ lazy: true, timeout: '60s' })
  const ofLate = eventsOf(late)
  expect(await late.getOrSet('key', () => 1)).toBe(1)
  await cache.advanceTime('20s')
  await Promise.all([cache.comeBack(), cache.comeBack()])
  await late.set('key', 2)
  await cache.advanceTime('20s')
  for (const events of [own, ofLate]) expect(events).toEqual(['away CANNOT_CONNECT', 'back'])
})

test('entries expire during an outage, and a watch then reports that and later changes', async () => {
  const cache = await open()
  await cache.set('user:1', 1, { ttl: '5s' })
  const watch = cache.watch({ prefix: 'user:' })
  await watch.ready
  const changes = watch[Symbol.asyncIterator]()
  const delivered = vi.fn<(step: unknown) => void>()
  void changes.next().then(delivered)
  await cache.goAway()
  await cache.advanceTime('20s')
  expect(delivered).not.toHaveBeenCalled()
  await cache.comeBack()
  expect(delivered.mock.lastCall).toMatchObject([{ value: { type: 'gone', why: 'expired' } }])
  await cache.set('user:2', 2)
  expect(await changes.next()).toMatchObject({ value: { type: 'set', value: 2 } })
})

test('a near cache serves only stale reads during an outage, and holds up no write afterwards', async () => {
  const cache = await open()
  const reader = await cache.connect({ nearCacheBytes: 1_000_000, consistency: 'lease' })
  await cache.set('key', 1)
  for (let read = 0; read < 5; read += 1) await reader.get('key')
  await cache.goAway()
  await expect(reader.get('key')).rejects.toMatchObject(away)
  expect(await reader.get('key', { consistency: 'stale', maxAge: '1h' })).toBe(1)
  await cache.comeBack()
  const written = vi.fn<() => void>()
  void cache.set('key', 2).then(written)
  await cache.advanceTime(0)
  expect(written).toHaveBeenCalled()
  expect(await reader.get('key')).toBe(2)
})

test('a lock survives a short outage and is lost in a long one, after which its waiter gets it', async () => {
  const cache = await open()
  const other = await cache.connect()
  const lock = await cache.lock('job', { ttl: '60s' })
  await cache.goAway()
  const waiting = other.lock('job')
  await cache.comeBack()
  expect(lock.signal.aborted).toBe(false)
  await cache.goAway()
  await cache.advanceTime('61s')
  expect(lock.signal.reason).toMatchObject({ code: 'LOCK_LOST' })
  await cache.comeBack()
  await cache.advanceTime('5s')
  expect((await waiting).token).toBeGreaterThan(lock.token)
})

test('a test cache closes during an outage, and then refuses goAway and comeBack', async () => {
  const cache = await open()
  await cache.set('key', 1)
  await cache.goAway()
  await cache.close()
  for (const call of [() => cache.goAway(), () => cache.comeBack()])
    await expect(call()).rejects.toMatchObject({ code: 'CLOSED' })
})

test('an implementation of TestCache needs no outages', async () => {
  const cache = await open()
  const client: Cache = await cache.connect()
  const own: TestCache = Object.assign(client, {
    advanceTime: (ms: number) => cache.advanceTime(ms),
    connect: () => cache.connect(),
  })
  await own.set('key', 1, { ttl: 10 })
  await own.advanceTime(10)
  expect(await own.get('key')).toBeUndefined()
})
