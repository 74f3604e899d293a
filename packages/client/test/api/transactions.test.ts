// Changes of several keys at once, as their user gives them.
import { expect, test } from 'vitest'
import { type Cache, type Change, type Codec, connect, type OperationEvent } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster } from '../support/fake-cluster.ts'

async function started(): Promise<{ readonly cluster: FakeCluster; readonly cache: Cache }> {
  const cluster = await createFakeCluster()
  const cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  return { cluster, cache }
}

test('transact applies all changes if all conditions hold, and no change otherwise', async () => {
  const { cluster, cache } = await started()
  const wait = cluster.time.until.bind(cluster.time)
  const { version } = await wait(cache.set('{u7}stock', 5))
  const first = await wait(
    cache.transact([
      { op: 'set', key: '{u7}order', value: { item: 'lamp' }, ifAbsent: true, ttl: 60_000 },
      { op: 'set', key: '{u7}stock', value: 4, ifVersion: version },
      { op: 'check', key: '{u7}closed', ifAbsent: true },
    ]),
  )
  expect(first.applied).toBe(true)
  expect(first.version).toBeGreaterThan(version)
  expect(await wait(cache.getMany(['{u7}order', '{u7}stock']))).toEqual(
    new Map<string, unknown>([
      ['{u7}order', { item: 'lamp' }],
      ['{u7}stock', 4],
    ]),
  )
  const again = await wait(
    cache.transact([
      { op: 'del', key: '{u7}order' },
      { op: 'set', key: '{u7}stock', value: 3, ifVersion: version },
    ]),
  )
  expect(again.applied).toBe(false)
  expect(await wait(cache.get('{u7}order'))).toEqual({ item: 'lamp' })
  const { version: now } = (await wait(cache.getEntry('{u7}stock'))) ?? {}
  expect(again.version).toBe(now)
  await wait(cache.close())
})

test('transact on a keyspace adds the prefix and the time to live of the keyspace', async () => {
  const { cluster, cache } = await started()
  const wait = cluster.time.until.bind(cluster.time)
  const carts = cache.keyspace<readonly string[]>('cart:{9}', { ttl: 60_000 })
  await wait(
    carts.transact([
      { op: 'set', key: 'a', value: ['lamp'] },
      { op: 'set', key: 'b', value: [], ttl: 5_000 },
    ]),
  )
  const left = async (key: string): Promise<number> => (await wait(cache.getEntry(key)))?.ttl ?? 0
  expect(await left('cart:{9}a')).toBeGreaterThan(50_000)
  expect(await left('cart:{9}b')).toBeLessThanOrEqual(5_000)
  await wait(cache.close())
})

test('an invalid transaction is refused before anything is sent', async () => {
  const { cluster, cache } = await started()
  const set = (key: string, value: unknown = 1): Change => ({ op: 'set', key, value })
  const big = new Uint8Array(1_000_000)
  const cases: readonly (readonly [readonly Change[], string, RegExp])[] = [
    [[], 'ARGUMENT_INVALID', /must have 1 to 1000 changes, got 0/],
    [[set('a'), set('b')], 'ARGUMENT_INVALID', /must all be in one slot/],
    [[set('{t}a'), { op: 'del', key: '{t}a' }], 'ARGUMENT_INVALID', /cannot change the key "…" twice/],
    [[{ op: 'touch', key: '{t}a', ttl: 0 }], 'ARGUMENT_INVALID', /ttl/],
    [[{ op: 'check', key: '{t}a', ifVersion: 0 }], 'ARGUMENT_INVALID', /ifVersion/],
    [[{ op: 'incr', key: '{t}a' } as unknown as Change], 'ARGUMENT_INVALID', /unknown transaction op "incr"/],
    [[set('{t}a', big), set('{t}b', big), set('{t}c', big), set('{t}d')], 'VALUE_TOO_LARGE', /3000000 bytes/],
  ]
  for (const [changes, code, message] of cases) {
    const error: unknown = await cluster.time.until(
      cache.transact(changes).catch((failure: unknown) => failure),
    )
    expect(error).toMatchObject({ code, outcome: 'not-done', message: expect.stringMatching(message) })
  }
  await cluster.time.until(cache.close())
})

test('transact works with a codec that reuses one buffer for all values', async () => {
  const cluster = await createFakeCluster()
  const wait = cluster.time.until.bind(cluster.time)
  const memory = new Uint8Array(64)
  const codec: Codec = {
    encode: (value) => memory.subarray(0, new TextEncoder().encodeInto(String(value), memory).written),
    decode: (bytes) => new TextDecoder().decode(bytes),
  }
  const cache = await wait(connect(cluster.addresses, { runtime: cluster.runtime, codec }))
  const values = new Map([
    ['{t}a', 'one'],
    ['{t}b', 'two'],
  ])
  await wait(cache.transact([...values].map(([key, value]) => ({ op: 'set', key, value }))))
  expect(await wait(cache.getMany(values.keys()))).toEqual(values)
  await wait(cache.close())
})

test('the observer gets one event for a whole transaction', async () => {
  const { cluster, cache } = await started()
  const events: OperationEvent[] = []
  const observer = (event: OperationEvent): void => void events.push(event)
  await cluster.time.until(
    cache.transact(
      [
        { op: 'set', key: '{t}b', value: 1 },
        { op: 'del', key: '{t}a' },
      ],
      { observer },
    ),
  )
  expect(events).toMatchObject([{ op: 'transact', outcome: 'ok', result: { type: 'written' } }])
  expect(Buffer.from(events[0]?.key ?? []).toString()).toBe('{t}a')
  await cluster.time.until(cache.close())
})
