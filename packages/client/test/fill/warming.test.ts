// Many misses at once store their values, or the application hears why not (docs/internals/loads.md, "The lease queue").
import { slotOf } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { type Client, connect, type OperationEvent, type QuorateError } from '../../src/index.ts'
import { LeaseQueue } from '../../src/fill/lease-queue.ts'
import { FILL_PLACE_CHECK_MS, FILL_PLACES, FILL_PLACES_MAX } from '../../src/limits.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { inVirtualTime, setRoundTrip, sleep, slow, timed } from '../support/loaders.ts'
import { createStalling } from '../support/stalling.ts'

const keysOf = (count: number): string[] => Array.from({ length: count }, (_, at) => `key:${at}`)

function errorsOf(cache: Client): string[] {
  const messages: string[] = []
  cache.on('error', ({ error }) => messages.push((error as QuorateError).message))
  return messages
}

/** Opens a client whose loader computes for 5 ms, so that four rounds of the queue outlast a lease. */
async function withComputingLoader() {
  const { cluster, runtime, stallFor } = await createStalling()
  const run = <T>(promise: Promise<T>): Promise<T> => cluster.time.until(promise)
  const cache = await run(connect(cluster.addresses, { runtime, timeout: '60s' }))
  await run(cache.set('opens a session', 0))
  const loader = (): string => {
    stallFor(5)
    return 'page'
  }
  return { cluster, cache, loader, run, stallFor, keys: keysOf(4 * FILL_PLACES) }
}

test.each([{}, { tags: ['pages'] }])(
  'a burst of loaders that compute stores every value, with %j',
  async (options) => {
    const { cache, loader, run, keys } = await withComputingLoader()
    const errors = errorsOf(cache)
    let writes = 0
    const observer = ({ op, key }: OperationEvent): void => {
      if (op === 'set' && Buffer.from(key).toString().startsWith('key:')) writes += 1
    }
    await run(Promise.all(keys.map((key) => cache.getOrSet(key, loader, { ...options, observer }))))
    expect((await run(cache.getMany(keys))).size).toBe(keys.length)
    expect(writes, 'one lease and one value for each key').toBe(2 * keys.length)
    expect(errors).toEqual([])
  },
)

test('a call whose first lease came too late still stores its value after the queue', async () => {
  const { cluster, cache, loader, run, stallFor, keys } = await withComputingLoader()
  cluster.script = () => {
    cluster.script = () => 'serve'
    stallFor(2_500)
    return 'serve'
  }
  // The entries of the late leases expire while their calls queue again.
  const more = [...keys, ...keys.map((key) => `more ${key}`)]
  await run(Promise.all(more.map((key) => cache.getOrSet(key, loader, { lease: 2_000 }))))
  expect((await run(cache.getMany(more))).size).toBe(more.length)
})

test('revalidations queue too, and replace every value', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const keys = keysOf(2 * FILL_PLACES)
    await cache.setMany(
      keys.map((key) => [key, 'old']),
      { ttl: '10m' },
    )
    const startTimes = new Set<number>()
    const loader = (): string => {
      startTimes.add(cluster.time.nowMs)
      return 'new'
    }
    await Promise.all(
      keys.map((key) => cache.getOrSet(key, loader, { ttl: '1m', staleWhileRevalidate: '1h' })),
    )
    await cache.settled()
    expect(startTimes.size).toBe(2)
    expect(new Set((await cache.getMany(keys)).values())).toEqual(new Set(['new']))
  }))

test('loaders that wait run side by side, and once for each key', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const keys = keysOf(FILL_PLACES + 10)
    const source = slow(cluster, 'row', 200)
    const { ms } = await timed(cluster, () =>
      Promise.all([...keys, ...keys].map((key) => cache.getOrSet(key, source.loader))),
    )
    expect(ms).toBeLessThan(300)
    expect(source.calls).toBe(keys.length)
  }))

test('callers of one key that have queued request one lease', () =>
  inVirtualTime(async ({ cache, events }) => {
    const keys = [...keysOf(FILL_PLACES), 'hot', 'hot', 'hot']
    await Promise.all(keys.map((key) => cache.getOrSet(key, () => 'row')))
    expect(
      events.filter(({ op, key }) => op === 'set' && Buffer.from(key).toString() === 'hot'),
    ).toHaveLength(2)
  }))

test('another client waits for a load whose call has queued for longer than its lease', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await other.set('opens a session', 0)
    setRoundTrip(cluster, 100)
    const source = slow(cluster, 'row', 10)
    const ahead = keysOf(3 * FILL_PLACES).map((key) => cache.getOrSet(key, () => 'row'))
    let second: Promise<string> | undefined
    const loader: typeof source.loader = (context) => {
      second = other.getOrSet('last', source.loader)
      return sleep(cluster, 200).then(() => source.loader(context))
    }
    await Promise.all([...ahead, cache.getOrSet('last', loader, { lease: 400 })])
    expect(await second).toBe('row')
    expect(source.calls).toBe(1)
  }))

test('the calls inside a loader pass the queue', () =>
  inVirtualTime(async ({ cache }) => {
    const keys = keysOf(3 * FILL_PLACES + 10)
    let started = 0
    let startedAtFirstRow = 0
    const page = (key: string): Promise<number> => {
      started += 1
      return cache.getOrSet(`row:${key}`, () => (startedAtFirstRow ||= started))
    }
    await Promise.all(keys.map((key) => cache.getOrSet(key, () => page(key))))
    expect(startedAtFirstRow).toBeLessThan(keys.length)
  }))

test('a shard that answers no write does not hold up the misses of another shard', async () => {
  const cluster = await createFakeCluster({ shards: 2 })
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  cluster.script = ({ type, group }) => (type === 'write' && group === 1 ? 'silent' : 'serve')
  const keysIn = (group: number): string[] =>
    keysOf(3 * FILL_PLACES).filter((key) => cluster.map.slots[slotOf(Buffer.from(key))] === group)
  const stuck = Promise.all(keysIn(1).map((key) => cache.getOrSet(key, () => 'row')))
  await cluster.time.run(10)
  const miss = timed(cluster, () => cache.getOrSet(keysIn(2)[0] ?? '', () => 'row'))
  expect((await cluster.time.until(miss)).ms).toBeLessThan(300)
  await cluster.time.until(stuck)
})

test.each([100, 250])('a cluster that is %i ms away stores a steady 4,000 misses a second', (roundTripMs) =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('opens a session', 0)
    setRoundTrip(cluster, roundTripMs)
    const keys = keysOf(3_000)
    const calls = []
    for (const [at, key] of keys.entries()) {
      calls.push(cache.getOrSet(key, () => 'row', { timeout: 10 * roundTripMs - 200 }))
      if (at % 100 === 99) await sleep(cluster, 25)
    }
    await Promise.all(calls)
    expect((await cache.getMany(keys)).size).toBe(keys.length)
  }),
)

test('a burst of loaders that compute stores every value after a burst of quick loaders', async () => {
  const { cluster, cache, loader, run, keys } = await withComputingLoader()
  setRoundTrip(cluster, 100)
  await run(Promise.all(keys.map((key) => cache.getOrSet(`quick ${key}`, () => 'row'))))
  await run(Promise.all(keys.map((key) => cache.getOrSet(key, loader))))
  expect((await run(cache.getMany(keys))).size).toBe(keys.length)
})

test('after quick loads, a cluster that stops answering gets a limited number of further requests', async () => {
  const { runtime, time } = await createFakeCluster({ shards: 1 })
  const client = { loads: 0 }
  const queue = new LeaseQueue(runtime, client)
  let requests = 0
  for (let at = 0; at < 3 * FILL_PLACES_MAX; at++)
    void Promise.resolve(queue.enter(false).granted).then(() => (requests += 1))
  client.loads = 10_000
  await time.run(1.5 * FILL_PLACE_CHECK_MS)
  expect(requests).toBe(FILL_PLACES_MAX)
  await time.run(3 * FILL_PLACE_CHECK_MS)
  expect(requests).toBe(FILL_PLACES_MAX + 2 * FILL_PLACES)
})

test('calls that spend their budget in the queue get their values in time, emit one error, and leave no timers', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const errors = errorsOf(cache)
    setRoundTrip(cluster, 250)
    const ahead = keysOf(3 * FILL_PLACES).map((key) => cache.getOrSet(key, () => 'row', { timeout: '60s' }))
    const { loader } = slow(cluster, 'row', 500)
    const late = (options: object) => keysOf(20).map((key) => cache.getOrSet(`late ${key}`, loader, options))
    const calls = [...late({ timeout: 1_000 }), ...late({ timeout: '60s', awayAfter: 450 })]
    expect(new Set(await Promise.all([...ahead, ...calls]))).toEqual(new Set(['row']))
    expect(errors).toEqual([expect.stringContaining('its call waited too long behind the other misses')])
    expect(cluster.time.armed()).toBeLessThan(20)
  }))

test('a call in the queue ends at once with its signal, and with the client', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 100)
    const controller = new AbortController()
    const call = (key: string, signal?: AbortSignal) =>
      timed(cluster, () => cache.getOrSet(key, () => 'row', { signal }))
    const ahead = keysOf(FILL_PLACES).map((key) => call(key))
    const [aborted, closed] = [call('aborted', controller.signal), call('closed')]
    await sleep(cluster, 120)
    controller.abort()
    await sleep(cluster, 10)
    await Promise.all([cache.close({ timeout: 0 }), ...ahead])
    expect(await aborted).toEqual({ end: 'ABORTED', ms: 120 })
    expect(await closed).toEqual({ end: 'CLOSED', ms: 130 })
  }))

test('a lease that has expired before its write emits an error, at most once a second', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const errors = errorsOf(cache)
    const load = (key: string, ms: number) =>
      cache.getOrSet(key, slow(cluster, 'row', ms).loader, { lease: 100 })
    await Promise.all([load('a:1', 200), load('b:1', 300), load('c:1', 1_300)])
    expect(errors).toEqual([
      'the value for "a:…", and perhaps others, was not cached: its lease expired before the write',
      'the value for "c:…", and perhaps others, was not cached: its lease expired before the write',
    ])
  }))

test('without a listener, expired leases cause one process warning', ({ onTestFinished }) =>
  inVirtualTime(async ({ cluster, cache }) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    for (const key of ['a', 'b'])
      await cache.getOrSet(key, slow(cluster, 'row', 1_500).loader, { lease: 100 })
    expect(warn.mock.calls).toEqual([
      [expect.any(String), expect.objectContaining({ code: 'QUORATE_NOT_CACHED' })],
    ])
  }))

test.each([
  [10, 20],
  [10, 4_000],
  [3_900, 3_950],
])('a deletion after %i ms of a load of %i ms emits no error', (deletedAtMs, loaderMs) =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const errors = errorsOf(cache)
    const loading = cache.getOrSet('key', slow(cluster, 'row', loaderMs).loader)
    await sleep(cluster, deletedAtMs)
    await other.del('key')
    await loading
    expect(await cache.get('key')).toBeUndefined()
    expect(errors).toEqual([])
  }),
)
