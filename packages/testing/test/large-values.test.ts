// Values above 1 MiB, through a client and a real node (docs/guide/values.md, "Large values").
import { expect, onTestFinished, test, vi } from 'vitest'
import { createTestCache, type TestCache, type TestCacheOptions } from '../src/index.ts'

const MIB = 2 ** 20
const large = (text: string): string => text.padEnd(MIB + 100, '.')
/** Keeps a failure from printing a megabyte. */
const short = (value: unknown): unknown =>
  typeof value === 'string' && value === large(value.slice(0, 10)) ? `large ${value.split('.', 1)[0]}` : value

async function open(options?: TestCacheOptions): Promise<TestCache> {
  const cache = await createTestCache(options)
  onTestFinished(() => cache.close())
  return cache
}

test('a value of 16 MiB comes back, and a larger one is refused without a change', async () => {
  const cache = await open({ timeout: 60_000 })
  const value = Buffer.alloc(16 * MIB, 'sixteen')
  await cache.set('key', value)
  await expect(cache.set('key', Buffer.alloc(17 * MIB))).rejects.toMatchObject({
    code: 'VALUE_TOO_LARGE',
    outcome: 'not-done',
    message: expect.stringContaining('at most 16842752 bytes') as unknown,
  })
  expect(value.equals((await cache.get<Uint8Array>('key')) ?? Buffer.of())).toBe(true)
})

test('a large value has a version, conditions and a time to live like any other', async () => {
  const cache = await open()
  const { version } = await cache.set('key', large('a'), { ttl: '1m' })
  expect(await cache.getEntry('key')).toMatchObject({ version, ttl: expect.closeTo(55_000, -4) as unknown })
  const lost = { applied: false, version, value: undefined, valueOmitted: true }
  expect(await cache.set('key', large('b'), { ifAbsent: true })).toEqual(lost)
  expect(await cache.set('key', 'small', { ifAbsent: true })).toEqual(lost)
  expect(await cache.set('key', large('c'), { ifVersion: version, ttl: '1m' })).toMatchObject({
    applied: true,
  })
  expect(short(await cache.get('key'))).toBe('large c')
  await cache.advanceTime('1m')
  expect(await cache.get('key')).toBeUndefined()
})

test('update keeps the time to live and the pin of a value that becomes large', async () => {
  const cache = await open()
  await cache.set('key', 'a', { ttl: '1m', evict: false })
  const { expiresAt } = (await cache.getEntry('key')) ?? {}
  await cache.update<string>('key', (value = '') => large(value))
  const { version } = await cache.update<string>('key', (value = '') => large(`${value[0]}b`))
  const { value: entry } = await cache.scan('key').next()
  expect({ ...entry, value: short(entry?.value) }).toMatchObject({
    value: 'large ab',
    version,
    expiresAt,
    evict: false,
  })
})

test('a transaction refuses a large value', async () => {
  const cache = await open()
  await expect(cache.transact([{ op: 'set', key: 'key', value: large('a') }])).rejects.toMatchObject({
    code: 'VALUE_TOO_LARGE',
  })
})

test('reads and scans return a tagged large value until its tag is invalidated', async () => {
  const pages = (await open()).keyspace<string>('page:', { tags: ['pages'] })
  const seen = async (): Promise<unknown[]> => {
    const values = [...(await pages.getMany(['a', 'b'])).values()]
    for await (const { value } of pages.scan('a')) values.push(value)
    return values.map(short)
  }
  await pages.setMany([
    ['a', large('a')],
    ['b', 'small'],
  ])
  expect(await seen()).toEqual(['large a', 'small', 'large a'])
  await pages.invalidate('pages')
  expect(await seen()).toEqual([])
})

test('a client with a near cache and the raw codec never gets the head, and each reader owns its bytes', async () => {
  const cache = await open({ nearCacheBytes: 8 * MIB, consistency: 'lease', codec: 'raw' })
  await cache.set('key', Buffer.alloc(2 * MIB, 1))
  for (let round = 0; round < 3; round += 1) {
    const values = await Promise.all([1, 2, 3].map(() => cache.get<Uint8Array>('key')))
    values[0]?.fill(0)
    values[2]?.fill(0)
    expect([values[1]?.length, values[1]?.at(-1)]).toEqual([2 * MIB, 1])
  }
  // A stale read takes any recent answer from the near cache, even without a lease.
  const stale = (): Promise<Uint8Array | undefined> =>
    cache.get('key', { consistency: 'stale', maxAge: '1m' })
  expect([(await stale())?.length, (await stale())?.length]).toEqual([2 * MIB, 2 * MIB])
})

test('a read that races with writes returns a value with the version that wrote it', async () => {
  const cache = await open()
  const other = await cache.connect()
  const written = new Map<number | undefined, unknown>()
  const write = async (value: string): Promise<void> =>
    void written.set((await other.set('key', value)).version, short(value))
  for (const next of ['small', large('b')]) {
    await write(large('a'))
    const [entry] = await Promise.all([cache.getEntry('key'), write(next)])
    expect(short(entry?.value)).toBe(written.get(entry?.version))
  }
})

test('a watch shows the size of a large value, also with the raw codec', async () => {
  const cache = await open({ codec: 'raw' })
  await cache.set('key', Buffer.alloc(2 * MIB))
  for await (const event of cache.watch({ key: 'key' }, { current: true })) {
    expect(event).toMatchObject({ type: 'set', value: { quorateLargeValue: 2 * MIB } })
    break
  }
})

test('getOrSet stores a large value only with allowLarge, and its error event names that option', async () => {
  const cache = await open()
  const errors: string[] = []
  cache.on('error', ({ error }) => errors.push(String(error)))
  const loader = vi.fn<() => string>(() => large('a'))
  expect(short(await cache.getOrSet('key', loader, { tags: ['t'] }))).toBe('large a')
  expect([await cache.get('key'), errors]).toEqual([undefined, [expect.stringContaining('allowLarge')]])
  for (const key of ['key', 'other', 'key', 'other'])
    expect(short(await cache.getOrSet(key, loader, { allowLarge: true, tags: ['t'] }))).toBe('large a')
  expect(short(await cache.getOrSet('key', loader))).toBe('large a')
  expect(loader).toHaveBeenCalledTimes(3)
})

test('getOrSet does not store a large value if the key is deleted during the load', async () => {
  const cache = await open()
  const loader = async (): Promise<string> => cache.del('key').then(() => large('a'))
  expect(short(await cache.getOrSet('key', loader, { allowLarge: true }))).toBe('large a')
  expect(short(await cache.get('key'))).toBeUndefined()
})

test('an observer gets one event for each operation on a large value', async () => {
  const events: unknown[] = []
  const cache = await open({
    observer: ({ op, key, result }) => events.push([op, Buffer.from(key).toString(), result?.type]),
  })
  await cache.set('key', large('a'))
  await cache.get('key')
  expect(events).toEqual([
    ['set', 'key', 'written'],
    ['get', 'key', 'entry'],
  ])
})

test('an abort or a close ends the operations on a large value', async () => {
  const cache = await open()
  const controller = new AbortController()
  const aborted = cache.set('key', large('a'), { signal: controller.signal })
  controller.abort()
  await expect(aborted).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not-done' })
  const closed = cache.set('key', large('a')).catch((error: unknown) => error)
  await cache.close({ timeout: 0 })
  expect(await closed).toMatchObject({ code: 'CLOSED' })
})
