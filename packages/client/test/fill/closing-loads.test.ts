// Loaders and fill leases end when `close({ timeout: 0 })` aborts their client.
import { expect, test } from 'vitest'
import { openTwo as open, slow } from '../support/loaders.ts'
import { ending, refused } from '../support/scripted.ts'

const hang = (): Promise<string> => new Promise(() => undefined)
const closed = { code: 'CLOSED', outcome: 'not-done' }

test('an abort releases a fill lease that is being acquired, and no loader starts afterwards', async () => {
  const { cluster, cache, other, run } = await open()
  let calls = 0
  const load = (): Promise<string> => {
    calls += 1
    return hang()
  }
  // After 2 ms the read before the load has been answered, and the lease is on its way.
  const taking = ending(cache.getOrSet('key', load, { timeout: 60_000 }))
  await cluster.time.run(2)
  await run(cache.close({ timeout: 0 }))
  expect(await taking).toEqual(closed)
  expect(calls).toBe(0)
  const begun = cluster.time.nowMs
  expect(await run(other.getOrSet('key', () => 'loaded'))).toBe('loaded')
  expect(cluster.time.nowMs - begun).toBeLessThan(20)
  expect(await ending(run(cache.getOrSet('key', load)))).toEqual(closed)
  expect(await ending(run(cache.update('key', () => 1)))).toEqual(closed)
  expect(calls).toBe(0)
})

test('an abort releases a fill lease even if another client has touched its key', async () => {
  const { cluster, cache, other, run } = await open()
  const loading = ending(cache.getOrSet('key', hang, { timeout: 60_000 }))
  await cluster.time.run(20)
  await run(other.touch('key', 60_000))
  await run(cache.close({ timeout: 0 }))
  expect(await loading).toEqual(closed)
  expect(cluster.group(1).entries.has('key')).toBe(false)
})

test('a client that is closed while it retries storing a loaded value sends no more requests', async () => {
  const { cluster, cache, other, run } = await open()
  await run(other.close())
  const loading = cache.getOrSet('key', slow(cluster, 'loaded', 50).loader, { timeout: 30_000 })
  await cluster.time.run(20)
  cluster.script = () => refused('NO_LEADER')
  await cluster.time.run(60)
  await run(cache.close({ timeout: 0 }))
  expect(await run(loading)).toBe('loaded')
  const received = cluster.received.length
  await cluster.time.run(600_000)
  expect(cluster.received).toHaveLength(received)
  expect(cluster.nodes.map(({ connections }) => connections.size)).toEqual(cluster.nodes.map(() => 0))
})
