// `has` and `clear`, through a client and a real node (docs/guide/client.md, "Clearing a keyspace").
import { type Cache, connect, type ConnectOptions, type Keyspace, type ReadOptions } from '@quorate/client'
import type { Network } from '@quorate/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { startMemoryNode } from '../src/memory-node.ts'
import { TestTime } from '../src/test-time.ts'

const LARGE = 'x'.repeat(2 ** 20 + 100)

interface Opened {
  readonly cache: Cache
  readonly time: TestTime
  /** Resolves with the result of the work, and the number of bytes that the client received meanwhile. */
  readonly measure: <T>(work: () => Promise<T>) => Promise<{ result: T; bytes: number }>
}

async function open(options: ConnectOptions = {}): Promise<Opened> {
  const time = new TestTime()
  const { node, clientRuntime } = await startMemoryNode(time)
  let received = 0
  const dial: Network['dial'] = (address, handlers) => {
    const frame = (bytes: Uint8Array): void => {
      received += bytes.length
      handlers.frame(bytes)
    }
    return clientRuntime.network.dial(address, { ...handlers, frame })
  }
  const runtime = { ...clientRuntime, network: { ...clientRuntime.network, dial } }
  const cache = await connect(node.endpoint, { timeout: 60_000, ...options, runtime })
  onTestFinished(async () => {
    await cache.close()
    await node.stop()
  })
  const measure: Opened['measure'] = async (work) => {
    const before = received
    return { result: await work(), bytes: received - before }
  }
  return { cache, time, measure }
}

/** Resolves when the loader runs, with a function that lets it return and waits for the call. */
function startLoad(keys: Keyspace<unknown>, key: string): Promise<() => Promise<unknown>> {
  return new Promise((started) => {
    const call: Promise<unknown> = keys.getOrSet(
      key,
      () =>
        new Promise((finish) =>
          started(() => {
            finish('loaded')
            return call
          }),
        ),
    )
  })
}

test.each<[string, ConnectOptions]>([
  ['a plain client', {}],
  ['a client with a near cache', { nearCacheBytes: 2 ** 20, consistency: 'lease' }],
])('has agrees with get for every kind of entry and read: %s', async (_, options) => {
  const { cache, time } = await open(options)
  const plain = cache.keyspace('k:')
  const values = { text: 'text', integer: 0, null: null }
  for (const [name, value] of Object.entries(values)) {
    await plain.set(name, value)
    await plain.set(`${name} expired`, value, { ttl: 1_000 })
    for (const tag of ['fresh', 'dead', 'stale']) await plain.set(`${name} ${tag}`, value, { tags: [tag] })
  }
  await cache.invalidate('dead')
  await cache.invalidate('stale', { stale: true })
  await time.advance(1_000)
  const finishLoad = await startLoad(plain, 'loading')

  const states = ['', ' expired', ' fresh', ' dead', ' stale']
  const keys = [
    'missing',
    'loading',
    ...Object.keys(values).flatMap((name) => states.map((state) => name + state)),
  ]
  const readers: [Keyspace<unknown>, ReadOptions][] = [
    [plain, {}],
    [plain, { consistency: 'stale' }],
    [plain, { tags: ['fresh'] }],
    [plain, { tags: ['dead'] }],
    [cache.keyspace('k:', { tags: ['fresh'] }), {}],
    [cache.keyspace('k:', { tagScope: 'other' }), {}],
    [cache.keyspace('k:', { codec: 'raw' }), {}],
  ]
  const counts = []
  for (const [space, read] of readers) {
    const has = (): Promise<boolean[]> => Promise.all(keys.map((key) => space.has(key, read)))
    const before = await has()
    const found = await Promise.all(keys.map(async (key) => (await space.get(key, read)) !== undefined))
    expect({ before, after: await has() }).toEqual({ before: found, after: found })
    counts.push(found.filter(Boolean).length)
  }
  expect(counts).toEqual([6, 6, 3, 0, 3, 3, 6])
  await finishLoad()
})

test.each([500_000, 5_000_000])(
  'has receives under 1 KB for a value of %i bytes, with or without tags',
  async (size) => {
    const { cache, measure } = await open()
    const value = Buffer.alloc(size, 'value')
    await cache.set('plain', value)
    await cache.set('tagged', value, { tags: ['tag'] })
    const calls = [
      await measure(() => cache.has('plain')),
      await measure(() => cache.has('tagged')),
      await measure(() => cache.has('plain', { tags: ['tag'] })),
      await cache.invalidate('tag').then(() => measure(() => cache.has('tagged'))),
    ]
    expect(calls.map(({ result }) => result)).toEqual([true, true, false, false])
    expect(Math.max(...calls.map(({ bytes }) => bytes))).toBeLessThan(1_000)
  },
)

test('a get beside or after a has of the same key returns the whole value', async () => {
  const { cache } = await open({ nearCacheBytes: 2 ** 20, consistency: 'lease' })
  const far = cache.keyspace<string>('k:', { near: false })
  for (const [key, value] of Object.entries({ small: 'small', large: LARGE })) {
    await far.set(key, value)
    const [, beside] = await Promise.all([far.has(key), far.get(key)])
    // The near cache keeps the answers to stale reads, and serves them without asking a node.
    const stale = { consistency: 'stale', maxAge: 60_000 } as const
    await cache.has(`k:${key}`, stale)
    const after = await cache.get(`k:${key}`, stale)
    expect([beside === value, after === value]).toEqual([true, true])
  }
})

test('has finds a value that the codec cannot decode, and rejects an invalid key', async () => {
  const { cache } = await open()
  await cache.keyspace('k:', { codec: 'raw' }).set('bad', Uint8Array.of(0xc1))
  const json = cache.keyspace('k:', { codec: 'json' })
  await expect(json.get('bad')).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  expect(await json.has('bad')).toBe(true)
  await expect(json.has('')).rejects.toMatchObject({ code: 'KEY_INVALID' })
})

test('clear deletes the entries of its keyspace, and no others', async () => {
  const { cache } = await open()
  const keys = cache.keyspace('k:')
  await keys.setMany(Array.from({ length: 1_100 }, (_, at) => [`key ${at}`, at]))
  await keys.set(Uint8Array.of(0xff), 'binary')
  await cache.setMany(['k', 'k:', 'l:'].map((key) => [key, 'outside']))
  expect(await keys.clear()).toBe(1_101)
  const left = []
  for await (const { key } of cache.scan()) left.push(key)
  expect(left.toSorted()).toEqual(['k', 'k:', 'l:'])
  expect(() => cache.keyspace('')).toThrow(expect.objectContaining({ code: 'KEY_INVALID' }))
})

test('clear fetches no value', async () => {
  const { cache, measure } = await open()
  const keys = cache.keyspace('k:')
  await keys.set('large', LARGE)
  await keys.set('medium', 'x'.repeat(500_000), { tags: ['tag'] })
  const { result, bytes } = await measure(() => keys.clear())
  expect(result).toBe(2)
  expect(bytes).toBeLessThan(1_000)
})

test('clear keeps locks and tag state, resets rate limits, and keeps a running load from being stored', async () => {
  const { cache } = await open({ tagScope: 'k:' })
  const keys = cache.keyspace('k:')
  const rule = { max: 1, window: 60_000 }
  await cache.set('outside', 1, { tags: ['tag'] })
  await keys.limit('calls', rule)
  const lock = await keys.lock('lock')
  const finishLoad = await startLoad(keys, 'loading')
  expect(await keys.clear()).toBe(1)
  expect(await finishLoad()).toBe('loaded')
  expect(await Promise.all([keys.has('loading'), keys.has('lock'), cache.has('outside')])).toEqual([
    false,
    true,
    true,
  ])
  expect(await keys.limit('calls', rule)).toMatchObject({ allowed: true })
  await lock.release()
})

test('an aborted clear is not-done before its first delete, and unknown after it', async () => {
  const { cache } = await open()
  const keys = cache.keyspace('k:')
  await keys.setMany(Array.from({ length: 1_100 }, (_, at) => [`key ${at}`, at]))
  await expect(keys.clear({ signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'ABORTED',
    outcome: 'not-done',
  })
  const controller = new AbortController()
  await expect(
    keys.clear({ signal: controller.signal, observer: () => controller.abort() }),
  ).rejects.toMatchObject({
    code: 'ABORTED',
    outcome: 'unknown',
  })
  expect(await keys.clear()).toBeGreaterThanOrEqual(100)
})
