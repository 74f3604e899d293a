// Uses a test cache as the tests of an application do (docs/guide/testing.md).
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createTestCache, type TestCache, type TestCacheOptions } from '../src/index.ts'

const DAY_MS = 86_400_000
const NEAR = { nearCacheBytes: 1_000_000 }

async function open(options?: TestCacheOptions): Promise<TestCache> {
  const cache = await createTestCache(options)
  onTestFinished(() => cache.close())
  return cache
}

// A held lock selects the other way to advance: steps, and then a jump of the log clock alone.
describe.each([
  ['an idle client', false],
  ['a client that holds a lock', true],
])('with %s', (_, isBusy) => {
  async function openClient(options?: TestCacheOptions): Promise<TestCache> {
    const cache = await open(options)
    if (isBusy) await cache.lock('busy')
    return cache
  }

  test.each([1, 5_000, 60_500, 30 * DAY_MS, 3_000 * DAY_MS])(
    'advanceTime by %i ms expires exactly the entries that are due, also in a near cache',
    async (ms) => {
      const cache = await openClient(NEAR)
      await cache.set('later', 1, { ttl: ms + 20_000 })
      await cache.set('due', 1, { ttl: ms })
      for (let read = 0; read < 5; read += 1) await Promise.all([cache.get('due'), cache.get('later')])
      await cache.advanceTime(ms)
      expect([await cache.get('due'), await cache.get('later')]).toEqual([undefined, 1])
    },
  )

  test('each write applies once, even if its session expires or the write runs during advanceTime', async () => {
    const cache = await openClient()
    const other = await cache.connect()
    for (const duration of ['2m', '11m', '7d'] as const) {
      await Promise.all([cache.incr('n'), cache.advanceTime(duration)])
      await other.incr('n')
      await cache.incr('n')
    }
    expect(await cache.get('n')).toBe(9)
  })

  test('a loader runs again only after its value has expired', async () => {
    const cache = await openClient()
    let loads = 0
    const read = () => cache.getOrSet('row', () => (loads += 1), { ttl: '1h' })
    await read()
    await cache.advanceTime('59m')
    expect(await read()).toBe(1)
    await cache.advanceTime('1m')
    expect([await read(), await read()]).toEqual([2, 2])
  })
})

test('a lock stays held when time advances by days, and its waiter gets the lock only after the release', async () => {
  const cache = await open()
  const other = await cache.connect()
  const lock = await cache.lock('job')
  const granted = vi.fn<() => void>()
  const waiting = other.lock('job', { timeout: Infinity }, granted)
  await cache.advanceTime('7d')
  expect(lock.signal.aborted).toBe(false)
  expect(granted).not.toHaveBeenCalled()
  await lock.release()
  await waiting
  expect(granted).toHaveBeenCalledOnce()
})

test('an operation in flight times out when advanceTime passes its deadline', async () => {
  const cache = await open()
  const failed = vi.fn<(error: unknown) => void>()
  cache.getOrSet('row', () => new Promise(() => {}), { timeout: '60s' }).catch(failed)
  await cache.advanceTime('30s')
  expect(failed).not.toHaveBeenCalled()
  await cache.advanceTime('31s')
  expect(failed).toHaveBeenCalledWith(expect.objectContaining({ code: 'TIMEOUT' }))
})

/** Blocks the event loop for longer than the timeouts below. */
function stall(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 450)
}

describe('a stall of the process', () => {
  test.each(['during the request', 'in the loader'])('%s causes no second load', async (when) => {
    const cache = await open()
    let loads = 0
    const loader = (): number => {
      if (when === 'in the loader') stall()
      return (loads += 1)
    }
    const first = cache.getOrSet('row', loader, { timeout: 400 })
    if (when === 'during the request') setImmediate(() => setImmediate(stall))
    expect(await first).toBe(1)
    expect(await cache.getOrSet('row', loader)).toBe(1)
  })

  test('lets no update time out', async () => {
    const cache = await open({ timeout: 400 })
    await cache.update('count', async () => {
      await cache.advanceTime(0)
      stall()
      return 1
    })
    expect(await cache.get('count')).toBe(1)
  })

  test('counts as real time while no client waits for anything', async () => {
    const cache = await open()
    await cache.set('key', 1, { ttl: 400 })
    await cache.advanceTime(0)
    stall()
    expect(await cache.get('key')).toBeUndefined()
  })
})

test('settled waits for the release of a lock, which nobody awaits', async () => {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const released = vi.fn<() => void>()
  void (await cache.lock('job')).release().then(released)
  await cache.settled()
  expect(released).toHaveBeenCalled()
})

test('a watch stays open when time advances by days, and reports an expiry', async () => {
  const cache = await open()
  await cache.set('user:1', 1, { ttl: '6d' })
  const watch = cache.watch({ prefix: 'user:' })
  await watch.ready
  const next = watch[Symbol.asyncIterator]().next()
  await cache.advanceTime('7d')
  const first = await Promise.race([next, Promise.resolve('not delivered yet')])
  expect(first).toMatchObject({ value: { type: 'gone', why: 'expired' } })
})

test('concurrent advanceTime calls add up, and do not affect another test cache', async () => {
  const caches = await Promise.all([open(), open()])
  for (const cache of caches) await cache.set('key', 1, { ttl: '2h' })
  await Promise.all([caches[0].advanceTime('1h'), caches[0].advanceTime('1h')])
  expect(await Promise.all(caches.map((cache) => cache.get('key')))).toEqual([undefined, 1])
})

test('fake timers neither stop nor advance the clock of a test cache', async () => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const cache = await open()
  await cache.set('key', 1, { ttl: '1h' })
  await vi.advanceTimersByTimeAsync(DAY_MS)
  expect([await cache.get('key'), vi.getTimerCount()]).toEqual([1, 0])
  await cache.advanceTime('1h')
  expect(await cache.get('key')).toBeUndefined()
})

test('values that are larger than a segment of the log survive checkpoints', async () => {
  const cache = await open()
  const value = 'v'.repeat(1_000_000)
  for (let key = 0; key < 6; key += 1) await cache.set(`${key}`, value)
  await cache.advanceTime('2d')
  expect((await cache.get('0')) === value).toBe(true)
})

test('close ends every client, even one that is still connecting', async () => {
  const cache = await open()
  const [other] = await Promise.all([cache.connect(), cache[Symbol.asyncDispose]()])
  for (const call of [() => other.get('key'), () => cache.advanceTime(1), () => cache.connect()])
    await expect(call()).rejects.toMatchObject({ code: 'CLOSED' })
})

test('the test cache refuses an invalid argument with an error that names the argument', async () => {
  const cache = await open()
  for (const duration of [-1, NaN, Infinity, '60', undefined])
    await expect(cache.advanceTime(duration as never)).rejects.toThrow('the time to advance must be')
  await expect(cache.connect({ token: 'secret' } as never)).rejects.toThrow('the option token')
  await expect(createTestCache('quorate://cache' as never)).rejects.toThrow('no endpoints')
})

test('advanceTime expires a due entry although a stall has put the log clock ahead of the wall clock', async () => {
  const cache = await open()
  await cache.lock('busy')
  await cache.advanceTime(100)
  // A stall between reading the monotonic clock and the wall clock makes the wall clock seem this much later.
  const later = performance.timeOrigin + 200
  const origin = vi.spyOn(performance, 'timeOrigin', 'get').mockReturnValue(later)
  try {
    await cache.advanceTime(100)
    await cache.set('due', 1, { ttl: DAY_MS })
  } finally {
    origin.mockRestore()
  }
  await cache.advanceTime(DAY_MS)
  expect(await cache.get('due')).toBeUndefined()
})
