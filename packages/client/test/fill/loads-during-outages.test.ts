// Programs go on while the cluster is away: `getOrSet` loads without it, and `connect` does not have to wait for it.
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'
import { openTwo as open, slow } from '../support/loaders.ts'
import { start, stop } from '../support/outage.ts'
import { ending, refused } from '../support/scripted.ts'

const away = { code: 'CANNOT_CONNECT', outcome: 'not-done' }

test('during an outage, concurrent callers share one load, later calls load without delay, and nothing is stored', async () => {
  const { cluster, cache, run } = await open()
  stop(cluster)
  const source = slow(cluster, 'page', 100)
  const request = async (): Promise<number> => {
    const begun = cluster.time.nowMs
    const callers = Array.from({ length: 100 }, () => cache.getOrSet('key', source.loader))
    expect(new Set(await run(Promise.all(callers)))).toEqual(new Set(['page']))
    return cluster.time.nowMs - begun
  }
  expect(await request()).toBeLessThan(1_800)
  expect(source.calls).toBe(1)
  await cluster.time.run(3_000)
  for (let page = 2; page < 10; page += 1) {
    expect(await request()).toBeLessThan(100 + 2 * 16)
    expect(source.calls).toBe(page)
  }
  start(cluster)
  await cluster.time.run(3_000)
  await request()
  expect(await run(cache.get('key'))).toBe('page')
})

test('during an outage, a caller does not get the result of a load that began before its call', async () => {
  const { cluster, cache, run } = await open()
  stop(cluster)
  await run(cache.getOrSet('key', () => 0))
  await cluster.time.run(5_000)
  let row = 'old'
  const loader = async (): Promise<string> => {
    const found = row
    await new Promise<void>((resolve) => void cluster.time.timers.after(100, resolve))
    return found
  }
  const early = cache.getOrSet('key', loader)
  await cluster.time.run(50)
  row = 'new'
  const late = [cache.getOrSet('key', loader), cache.getOrSet('key', loader)]
  expect(await run(early)).toBe('old')
  expect(await run(Promise.all(late))).toEqual(['new', 'new'])
})

test('getOrSet does not load with whenAway: "fail" during an outage, nor after an invalid argument or NOT_ALLOWED', async () => {
  const { cluster, cache, run } = await open()
  stop(cluster)
  const source = slow(cluster, 'page')
  expect(await run(ending(cache.getOrSet('key', source.loader, { whenAway: 'fail' })))).toEqual(away)
  expect(await run(ending(cache.getOrSet('', source.loader)))).toMatchObject({ code: 'KEY_INVALID' })
  const wrong = { whenAway: 'wait' } as unknown as { readonly whenAway: 'fail' }
  expect(await run(ending(cache.getOrSet('key', source.loader, wrong)))).toMatchObject({
    code: 'ARGUMENT_INVALID',
  })
  expect(source.calls).toBe(0)
  start(cluster)
  await cluster.time.run(3_000)
  cluster.script = () => refused('NOT_ALLOWED')
  expect(await run(ending(cache.getOrSet('key', source.loader)))).toMatchObject({ code: 'NOT_ALLOWED' })
  expect(source.calls).toBe(0)
})

test('an outage during a load, or a refused write, delays getOrSet by at most a third of its timeout', async () => {
  const { cluster, cache, run } = await open()
  const loading = [1, 2].map(() => cache.getOrSet('key', slow(cluster, 'page', 500).loader))
  await cluster.time.run(100)
  stop(cluster)
  const begun = cluster.time.nowMs
  expect(await run(Promise.all(loading))).toEqual(['page', 'page'])
  expect(cluster.time.nowMs - begun).toBeLessThan(400 + 5_000 / 3 + 20)
  start(cluster)
  await cluster.time.run(10_000)
  cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
  const fullAt = cluster.time.nowMs
  expect(await run(cache.getOrSet('other', slow(cluster, 'page', 100).loader))).toBe('page')
  expect(cluster.time.nowMs - fullAt).toBeLessThan(120)
})

test('with the lazy option, connect succeeds without a cluster, and the client connects once the cluster is up', async () => {
  const cluster = await createFakeCluster()
  const { time, runtime, addresses } = cluster
  stop(cluster)
  expect(await time.until(ending(connect(addresses, { runtime })))).toEqual(away)
  const begun = time.nowMs
  const cache = await time.until(connect(addresses, { runtime, lazy: true }))
  expect(time.nowMs).toBe(begun)
  expect(cache.topology().nodes).toEqual([])
  expect(() => cache.shardMap()).toThrow('no node has answered yet')
  expect(await time.until(cache.health())).toMatchObject({ status: 'unavailable' })
  expect(await time.until(cache.getOrSet('key', () => 'loaded'))).toBe('loaded')
  expect(await time.until(ending(cache.get('key')))).toEqual(away)
  expect(await time.until(ending(cache.scan().next()))).toEqual(away)
  const refusedAt = time.nowMs
  expect(await time.until(ending(cache.set('key', 1)))).toEqual(away)
  expect(time.nowMs - refusedAt).toBeLessThanOrEqual(16)
  start(cluster)
  await time.run(3_000)
  await time.until(cache.set('key', 1))
  expect(await time.until(cache.get('key'))).toBe(1)
  await time.until(cache.close())
  await time.run(100)
  expect(time.armed()).toBe(0)
})

test('a lazy client that never connected can be closed, and leaves no timer behind', async () => {
  const cluster = await createFakeCluster()
  const { time, runtime, addresses } = cluster
  stop(cluster)
  const cache = await time.until(connect(addresses, { runtime, lazy: true }))
  const waiting = ending(cache.set('key', 1))
  await time.run(100)
  await time.until(cache.close({ timeout: 0 }))
  expect(await waiting).toEqual({ code: 'CLOSED', outcome: 'not-done' })
  await time.run(10_000)
  expect(time.armed()).toBe(0)
})
