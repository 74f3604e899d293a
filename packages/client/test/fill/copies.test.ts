// Concurrent callers of `getOrSet` never see each other's changes to a value, whether or not the value reaches the cluster.
import { expect, test } from 'vitest'
import type { Cache, LoadContext } from '../../src/index.ts'
import type { FakeCluster } from '../support/fake-cluster.ts'
import { openTwo, slow } from '../support/loaders.ts'
import { stop } from '../support/outage.ts'
import { refused } from '../support/scripted.ts'

interface Row {
  name: string
  viewers: string[]
}

interface Situation {
  readonly before?: (cluster: FakeCluster) => void
  readonly duringLoad?: (cluster: FakeCluster, other: Cache, context: LoadContext) => unknown
  readonly name?: string
  readonly loadMs?: number
}

const situations: Readonly<Record<string, Situation>> = {
  'the value is stored': {},
  'no node answers': { before: stop },
  'the disks are full': {
    before: (cluster) => {
      cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
    },
  },
  'the cluster goes away during the load': { duringLoad: stop },
  'the callers time out during the write': { duringLoad: stop, loadMs: 4_500 },
  'a tag is invalidated during the load': { duringLoad: (_, other) => other.invalidate('rows') },
  'the key is deleted just before the write': { duringLoad: (_, other) => other.del('key'), loadMs: 0 },
  'the loader sets a time to live of 0': { duringLoad: (_, __, { setTtl }) => setTtl(0) },
  'the value is too large': { name: 'x'.repeat(1_100_000) },
}

test.each(Object.entries(situations))('each caller gets a copy of its own when %s', async (_, situation) => {
  const { before, duringLoad, name = 'tea', loadMs = 100 } = situation
  const { cluster, cache, other, run } = await openTwo()
  cache.on('error', () => undefined)
  before?.(cluster)
  let loads = 0
  const load = async (context: LoadContext): Promise<Row> => {
    if ((loads += 1) === 1) await duringLoad?.(cluster, other, context)
    return slow<Row>(cluster, { name, viewers: [] }, loadMs).loader(context)
  }
  const view = async (viewer: string): Promise<Row> => {
    const row = await cache.getOrSet('key', load, { tags: ['rows'] })
    row.viewers.push(viewer)
    return row
  }
  const rows = await run(Promise.all(['a', 'b', 'c'].map(view)))
  expect(rows.map(({ viewers }) => viewers)).toEqual([['a'], ['b'], ['c']])
  expect(rows.every((row) => row.name === name)).toBe(true)
})

test('a write that ends after its caller has returned does not store that caller’s changes', async () => {
  const { cluster, cache, other, run } = await openTwo()
  // The loader ends during a renewal of the lease. The write waits for that renewal, but the caller does not.
  const load = async (): Promise<Row> => {
    cluster.script = ({ type }) => (type === 'read' ? refused('NO_LEADER') : 'serve')
    await new Promise<void>((resolve) => void cluster.time.timers.after(310, resolve))
    return { name: 'tea', viewers: [] }
  }
  const row = await run(cache.getOrSet('key', load, { timeout: 3_000, awayAfter: 100 }))
  row.viewers.push('a')
  expect(cluster.group(1).executed).toHaveLength(2)
  cluster.script = () => 'serve'
  await cluster.time.run(1_000)
  expect(await run(other.get('key'))).toEqual({ name: 'tea', viewers: [] })
})

test('a caller gets its copy as its own keyspace decodes values', async () => {
  const { cluster, cache, run } = await openTwo()
  stop(cluster)
  const { loader } = slow(cluster, { bytes: Uint8Array.of(1) })
  const keyspaces = [{}, { frozen: true }, { bytes: 'buffer' } as const].map((one) =>
    cache.keyspace<{ bytes: Uint8Array }>('row:', one),
  )
  const rows = await run(Promise.all(keyspaces.map((one) => one.getOrSet('key', loader))))
  expect(rows.map((row) => [Object.isFrozen(row), Buffer.isBuffer(row.bytes)])).toEqual([
    [false, false],
    [true, false],
    [false, true],
  ])
})

test('callers with the raw codec do not share the loader’s bytes', async () => {
  const { cluster, cache, run } = await openTwo()
  stop(cluster)
  const raw = cache.keyspace<Uint8Array>('raw:', { codec: 'raw' })
  const { loader } = slow(cluster, Uint8Array.of(7, 0))
  const mark = async (caller: number): Promise<Uint8Array> => {
    const bytes = await raw.getOrSet('key', loader)
    return bytes.fill(caller + (bytes[1] ?? 0), 1)
  }
  const results = await run(Promise.all([1, 2, 3].map(mark)))
  expect(results.map((bytes) => bytes.join())).toEqual(['7,1', '7,2', '7,3'])
})
