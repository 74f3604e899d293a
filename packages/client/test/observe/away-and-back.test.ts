// When a client emits `away` and `back`, and when it does not (docs/guide/observing.md, "Away and back").
import { slotOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { type Cache, connect, type ConnectOptions } from '../../src/index.ts'
import { createFakeCluster, type FakeCluster } from '../support/fake-cluster.ts'
import { start, stop } from '../support/outage.ts'
import { createScripted, refused } from '../support/scripted.ts'

const keys = Array.from({ length: 12 }, (_, at) => `key ${at}`)

function observe(cluster: FakeCluster, cache: Cache) {
  const { time } = cluster
  const events: { type: string; at: number; message?: string; awayMs?: number }[] = []
  const begun = time.nowMs
  cache.on('away', ({ error }) =>
    events.push({ type: 'away', at: time.nowMs - begun, message: error.message }),
  )
  cache.on('back', ({ awayMs }) => events.push({ type: 'back', at: time.nowMs - begun, awayMs }))
  return {
    cluster,
    cache,
    time,
    events,
    types: () => events.map(({ type }) => type),
    /** Makes four calls a second, on the keys of all shards. */
    traffic: async (ms: number, call: (key: string) => Promise<unknown> = (key) => cache.get(key)) => {
      for (let round = 0; round < ms / 250; round += 1) {
        call(keys[round % keys.length] ?? '').catch(() => undefined)
        await time.run(250)
      }
    },
  }
}

async function open(options: ConnectOptions = {}) {
  const { cluster, cache } = await createScripted({ shards: 4, ...options })
  return observe(cluster, cache)
}

function freeze(cluster: FakeCluster): void {
  cluster.hub.partition(() => true)
}

function recover(cluster: FakeCluster): void {
  start(cluster)
  cluster.hub.partition(null)
}

const calls: Record<string, (cache: Cache, key: string) => Promise<unknown>> = {
  get: (cache, key) => cache.get(key),
  set: (cache, key) => cache.set(key, 1),
  getOrSet: (cache, key) => cache.getOrSet(key, () => 1),
  'get with a timeout of 100 ms': (cache, key) => cache.get(key, { timeout: 100 }),
}

test.each(
  Object.entries(calls).flatMap(([name, call]) => [
    ['dead', name, stop, call] as const,
    ['frozen', name, freeze, call] as const,
  ]),
)(
  'a %s cluster of four shards causes one away and one back in each outage, if the only traffic is %s',
  async (_, __, fail, call) => {
    const { cluster, cache, events, types, traffic } = await open()
    const run = (key: string) => call(cache, key)
    fail(cluster)
    await traffic(10_000, run)
    expect(types()).toEqual(['away'])
    expect(events[0]?.at).toBeGreaterThanOrEqual(3_000)
    expect(events[0]?.at).toBeLessThan(5_000)
    recover(cluster)
    await traffic(9_000, run)
    expect(types()).toEqual(['away', 'back'])
    expect(events[1]?.awayMs).toBeCloseTo((events[1]?.at ?? 0) - 5_000, -3)
    fail(cluster)
    await traffic(5_000, run)
    expect(types()).toEqual(['away', 'back', 'away'])
  },
)

test('away does not wait for a long timeout, and the calls that wait meanwhile still succeed', async () => {
  const { cluster, cache, time, types } = await open({ timeout: 60_000 })
  stop(cluster)
  const first = cache.get('key')
  await time.run(4_000)
  expect(types()).toEqual(['away'])
  await time.run(10_000)
  const second = cache.get('key', { timeout: 5_000 })
  await time.run(1_000)
  start(cluster)
  expect(await time.until(Promise.all([first, second]))).toEqual([undefined, undefined])
})

test('elections and a dead node cause no event, even if calls time out', async () => {
  const { cluster, cache, types, traffic } = await open()
  const [dead] = cluster.nodes
  cluster.greet = (node) => (node === dead ? 'down' : 'welcome')
  for (const connection of dead?.connections ?? []) connection.close()
  const impatient = (key: string) => cache.get(key, { timeout: 100 })
  for (let round = 0; round < 3; round += 1) {
    for (const group of cluster.groups.values()) group.leader = null
    await traffic(2_000, impatient)
    for (const group of cluster.groups.values()) group.leader = cluster.node(1 + (round % 2)).address
    await traffic(3_000, impatient)
  }
  expect(types()).toEqual([])
})

test('one shard without a leader is an outage, and the answers of other shards do not end it', async () => {
  const { cluster, cache, events, types, traffic } = await open()
  const shard = cache.shardMap().slots[slotOf(Buffer.from('key 0'))] ?? 0
  const { leader } = cluster.group(shard)
  cluster.group(shard).leader = null
  await traffic(10_000)
  expect(events).toMatchObject([
    { type: 'away', message: expect.stringContaining(`shard ${shard} does not answer`) as unknown },
  ])
  cluster.group(shard).leader = leader
  await traffic(7_000)
  expect(types()).toEqual(['away', 'back'])
})

test('a cluster that comes and goes is one outage', async () => {
  const { cluster, cache, types, traffic } = await open()
  const read = () => cache.get('key')
  for (let round = 0; round < 3; round += 1) {
    stop(cluster)
    await traffic(8_000, read)
    start(cluster)
    await traffic(2_000, read)
  }
  expect(types()).toEqual(['away'])
  await traffic(6_000, read)
  expect(types()).toEqual(['away', 'back'])
})

test('an idle client notices no outage, but notices the end of an outage that it has reported', async () => {
  const { cluster, cache, time, types } = await open()
  stop(cluster)
  await time.run(30_000)
  expect(types()).toEqual([])
  await time.until(cache.get('key').catch(() => undefined))
  start(cluster)
  await time.run(30_000)
  expect(types()).toEqual(['away', 'back'])
  expect(time.armed()).toBe(0)
})

test('a lazy client whose cluster is down at the start emits away, then back, and then stops probing', async () => {
  const cluster = await createFakeCluster({ shards: 4 })
  stop(cluster)
  const cache = await connect(cluster.addresses, { runtime: cluster.runtime, lazy: true })
  const { time, events, types, traffic } = observe(cluster, cache)
  await traffic(10_000, (key) => cache.getOrSet(key, () => 1))
  expect(events).toMatchObject([
    { type: 'away', message: expect.stringContaining('the cluster does not answer') as unknown },
  ])
  start(cluster)
  await time.run(30_000)
  expect(types()).toEqual(['away', 'back'])
  expect(time.armed()).toBe(0)
})

test('a node that only refuses the probe is not back', async () => {
  const { cluster, cache, time, types } = await open()
  stop(cluster)
  await time.until(cache.get('key').catch(() => undefined))
  start(cluster)
  cluster.script = () => refused('NOT_ALLOWED')
  await time.run(30_000)
  expect(types()).toEqual(['away'])
  cluster.script = () => 'serve'
  await time.until(cache.get('key'))
  await time.run(5_000)
  expect(types()).toEqual(['away', 'back'])
})

test('a closed client emits nothing, and leaves no timer', async () => {
  const { cluster, cache, time, types } = await open()
  stop(cluster)
  await time.until(cache.get('key', { timeout: 100 }).catch(() => undefined))
  await time.until(cache.close())
  await time.run(100)
  expect(time.armed()).toBe(0)
  await time.run(10_000)
  expect(types()).toEqual([])
})
