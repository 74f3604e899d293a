// The client's part of `limit`: arguments, batching, and reading the stored value.
import { encodeLimitValue } from '@quorate/protocol'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Cache, connect, type LimitOptions, resolveCodec } from '../../src/index.ts'
import { decodeUserValue } from '../../src/values/value.ts'
import { createFakeCluster, type FakeCluster } from '../support/fake-cluster.ts'
import { stop } from '../support/outage.ts'

const rule = { max: 10, window: '1m' } as const
let cluster: FakeCluster
let cache: Cache

beforeEach(async () => {
  cluster = await createFakeCluster()
  cache = await cluster.time.until(connect(cluster.addresses, { runtime: cluster.runtime }))
  await cluster.time.until(cache.set('{t}a', 0))
})
afterEach(() => cluster.time.until(cache.close()))

test('limit on a keyspace sends the cost and the window for the prefixed key', async () => {
  const keyspace = cache.keyspace('{t}')
  expect(await cluster.time.until(keyspace.limit('b', { ...rule, cost: 3 }))).toEqual({
    allowed: true,
    remaining: 7,
    resetMs: 60_000,
  })
  await expect(cluster.time.until(keyspace.limit('a', rule))).rejects.toMatchObject({
    code: 'VALUE_INVALID',
    outcome: 'not-done',
  })
})

test.each([
  ['allow', 1, true],
  ['allow', 11, false],
  ['refuse', 1, false],
  ['refuse', 0, true],
] as const)(
  'while the cluster is away, whenAway %s answers a cost of %i with allowed: %s',
  async (whenAway, cost, allowed) => {
    stop(cluster)
    const result = await cluster.time.until(cache.keyspace('{t}').limit('b', { ...rule, whenAway, cost }))
    expect(result).toEqual({ allowed, remaining: 0, resetMs: 1_000, away: true })
  },
)

test('limit rejects by default while the cluster is away', async () => {
  stop(cluster)
  await expect(cluster.time.until(cache.limit('b', rule))).rejects.toMatchObject({ name: 'QuorateError' })
})

test("limit refuses getOrSet's whenAway: 'load'", async () => {
  const options: unknown = { ...rule, whenAway: 'load' }
  await expect(cache.limit('b', options as LimitOptions)).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
})

test("whenAway changes neither the cluster's answer nor an error that no outage explains", async () => {
  const limit = (key: string, options: Partial<LimitOptions>) =>
    cluster.time.until(cache.limit(key, { ...rule, whenAway: 'allow', ...options }))
  expect(await limit('b', { whenAway: 'refuse' })).toStrictEqual({
    allowed: true,
    remaining: 9,
    resetMs: 60_000,
  })
  await expect(limit('{t}a', {})).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  await expect(limit('b', { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORTED' })
})

test.each([
  [undefined, 'limit needs options'],
  [{ ...rule, whenAway: 'deny' }, 'whenAway must be'],
  [{ ...rule, max: '10' }, 'max must be'],
  [{ ...rule, cost: -1 }, 'cost must be'],
  [{ ...rule, cost: 0.5 }, 'cost must be'],
  [{ ...rule, window: 0 }, 'window must be'],
  [{ max: 1, windowMs: 5 }, 'window must be'],
])('limit refuses the options %j', async (options, message) => {
  await expect(cache.limit('key', options as LimitOptions)).rejects.toThrow(message)
})

test.each(['msgpack', 'json'] as const)(
  'the stored value of a rate limit has a fixed layout, and is readable with %s',
  (codec) => {
    const bytes = encodeLimitValue([[1_024, 2]])
    expect(Buffer.from(bytes).toString('hex')).toBe(
      '81ac71756f726174654c696d6974dc000192cb4090000000000000cb4000000000000000',
    )
    expect(decodeUserValue({ type: 'bytes', bytes }, resolveCodec(codec))).toEqual({
      quorateLimit: [[1_024, 2]],
    })
  },
)
