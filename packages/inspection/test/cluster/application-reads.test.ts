// The hit rate counts each read of the application once, as the application saw it. A real client talks to a real node in memory.
import type { Keyspace } from '@quorate/client'
import { createTestCache, type TestCache, type TestCacheOptions } from '@quorate/testing'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { cacheTotals } from '../../src/cluster/cache-totals.ts'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { totalsTable } from '../../../cli/src/operator/cluster-tables.ts'

const tagged = { ttl: '1h', tags: ['user:1', 'news'] } as const

let node: TestCache
let keyspaces = 0
beforeAll(async () => {
  node = await createTestCache()
  return () => node.close()
})

type Use = (cache: Keyspace) => Promise<unknown>

/** Returns what the page and `quorate status` count for a new client with keys and tags of its own. */
async function counted(use: Use, options?: TestCacheOptions): Promise<{ hits: number; misses: number }> {
  const totals = async () => cacheTotals(listNodes(await node.status()), node.shardMap())
  const before = await totals()
  const client = await node.connect(options)
  const prefix = `${(keyspaces += 1)}:`
  await use(client.keyspace(prefix, { tagScope: prefix }))
  // A near cache reports its hits with its next renewal or request, and not when it closes.
  if (options?.nearCacheBytes !== undefined) await node.advanceTime('1s').then(() => client.del('unused'))
  await client.close()
  const after = await totals()
  return { hits: after.hits - before.hits, misses: after.misses - before.misses }
}

async function repeat(times: number, step: (at: number) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < times; at += 1) await step(at)
}

/** What an application does, and how many hits and misses it sees. */
const uses: readonly (readonly [string, Use, number, number])[] = [
  [
    'loads new keys with new tags',
    (cache) => repeat(5, (at) => cache.getOrSet(`key:${at}`, () => at, { tags: [`user:${at}`] })),
    0,
    5,
  ],
  [
    'loads a tagged key and reads it again',
    (cache) => repeat(6, () => cache.getOrSet('key', () => 1, tagged)),
    5,
    1,
  ],
  [
    'invalidates a tag after each load',
    (cache) => repeat(5, () => cache.getOrSet('key', () => 1, tagged).then(() => cache.invalidate('news'))),
    0,
    5,
  ],
  [
    'gets an entry before and after its invalidation',
    async (cache) => {
      await cache.set('key', 'value', tagged)
      await repeat(3, () => cache.get('key'))
      await cache.invalidate('news')
      await cache.get('key')
      await cache.getEntry('key', { tags: ['news'] })
      await cache.getMany(['key', 'missing'])
    },
    3,
    4,
  ],
  [
    'has ten callers wait for a loader that renews its lease',
    (cache) =>
      Promise.all(
        Array.from({ length: 10 }, () => cache.getOrSet('key', () => node.advanceTime('2s').then(() => 1))),
      ),
    0,
    10,
  ],
  [
    'loads a value that cannot be stored',
    (cache) => repeat(4, () => cache.getOrSet('key', ({ setTtl }) => (setTtl(0), 1))),
    0,
    4,
  ],
  [
    'has a loader that finds nothing',
    (cache) => repeat(4, () => cache.getOrSet('key', () => undefined)),
    0,
    4,
  ],
  [
    'is served a stale value that is then reloaded',
    async (cache) => {
      const read = () => cache.getOrSet('key', () => 1, { ttl: '1s', staleWhileRevalidate: '1m' })
      await read()
      await node.advanceTime('2s')
      await read()
    },
    1,
    1,
  ],
  [
    'waits until the lease for the reload of an old value expires',
    async (cache) => {
      const options = { ttl: '1s', staleIfError: '1m', lease: '1s' } as const
      await cache.getOrSet('key', () => 1, options)
      await node.advanceTime('2s')
      const loaders = [() => node.advanceTime('2s').then(() => 2), () => 3]
      await Promise.all(loaders.map((loader) => cache.getOrSet('key', loader, options)))
    },
    0,
    3,
  ],
]

describe.each([
  ['without a near cache', {}],
  ['with a near cache', { nearCacheBytes: 2 ** 20, consistency: 'lease' }],
] as const)('%s', (_, options) => {
  test.each(uses)(
    'the hit rate counts each call once if the application %s',
    async (__, use, hits, misses) => {
      expect(await counted(use, options)).toEqual({ hits, misses })
    },
  )
})

test.each([
  ['misses', '0.0 %', (cache: TestCache): Promise<unknown> => cache.invalidate('news')],
  ['hits', '100.0 %', (cache: TestCache): Promise<unknown> => cache.set('key', 1, tagged)],
])('if every tagged getOrSet %s, `status` shows a hit rate of %s', async (_, rate, prepare) => {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  await repeat(10, () => prepare(cache).then(() => cache.getOrSet('key', () => 1, tagged)))
  await cache.advanceTime('1s')
  const table = totalsTable(cacheTotals(listNodes(await cache.status()), cache.shardMap()), false)
  expect(/\S+ %/.exec(table)?.[0]).toBe(rate)
})

test('the counters of a shard still count every key that it reads', async () => {
  await node.getOrSet('key', () => 1, tagged)
  const [status] = listNodes(await node.status())
  const { hits = 0, misses = 0, internalHits } = status?.shards.find(({ group }) => group === 1) ?? {}
  expect(internalHits).toBeGreaterThan(0)
  expect(status).toMatchObject({ clients: { reads: hits + misses } })
})
