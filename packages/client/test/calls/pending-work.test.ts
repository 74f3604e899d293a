// What `settled` and `close` with a timeout wait for (docs/guide/production.md, "Serverless functions").
import { describe, expect, test } from 'vitest'
import { type Client, connect } from '../../src/index.ts'
import type { FakeCluster, ScriptedResponse } from '../support/fake-cluster.ts'
import { inVirtualTime, setRoundTrip, sleep, slow, timed } from '../support/loaders.ts'
import { ending, refused } from '../support/scripted.ts'

const times = { ttl: 1_000, staleWhileRevalidate: 60_000 }
const hang = (): Promise<string> => new Promise(() => undefined)
const fail = (): never => {
  throw new Error('the source is down')
}
const keysOf = (cluster: FakeCluster): string[] => [...cluster.group(1).entries.keys()]

async function storeStale(cluster: FakeCluster, cache: Client, key = 'key'): Promise<void> {
  await cache.getOrSet(key, () => 'old', times)
  await sleep(cluster, 1_500)
}

// Each wait ends with a closed client, which stands for the frozen process.
describe.each<[string, (cache: Client) => Promise<void>]>([
  ['settled', (cache) => cache.settled().then(() => cache.close())],
  ['close', (cache) => cache.close()],
])('%s', (_, finish) => {
  test.each([true, false])('waits for the reload of a keyspace; the call was awaited: %s', (isAwaited) =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      await storeStale(cluster, cache, 'user:1')
      const call = cache.keyspace('user:').getOrSet('1', slow(cluster, 'new').loader, times)
      if (isAwaited) await call
      await finish(cache)
      expect([await call, await other.get('user:1')]).toEqual(['old', 'new'])
      expect(keysOf(cluster)).toEqual(['warm up', 'user:1'])
    }),
  )

  test('waits for a reload that the loader of another reload has started', () =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      for (const key of ['row', 'page']) await storeStale(cluster, cache, key)
      await cache.getOrSet('page', () => cache.getOrSet('row', slow(cluster, 'new').loader, times), times)
      await finish(cache)
      expect(await other.get('row')).toBe('new')
    }))

  test('does not wait for the pause after a failed reload', () =>
    inVirtualTime(async ({ cluster, cache }) => {
      await storeStale(cluster, cache)
      await cache.getOrSet('key', fail, times)
      expect((await timed(cluster, () => finish(cache))).ms).toBeLessThan(50)
    }))

  test('waits for a load that keepLoading continues', () =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const call = ending(
        cache.getOrSet('key', slow(cluster, 'late', 900).loader, { timeout: 500, keepLoading: 5_000 }),
      )
      await finish(cache)
      expect([await call, await other.get('key')]).toMatchObject([{ code: 'TIMEOUT' }, 'late'])
    }))

  test('waits for the write of a value that its call has already returned', () =>
    inVirtualTime(async ({ cluster, cache, other }) => {
      const loader = (): string => {
        const untilMs = cluster.time.nowMs + 200
        cluster.script = () => (cluster.time.nowMs < untilMs ? refused('NO_LEADER') : 'serve')
        return 'row'
      }
      const call = cache.getOrSet('key', loader, { awayAfter: 50 })
      await finish(cache)
      expect([await call, await other.get('key')]).toEqual(['row', 'row'])
    }))

  test('waits for writes that nobody awaits', () =>
    inVirtualTime(async ({ cache, other }) => {
      void cache.set('one', 1)
      await finish(cache)
      expect(await other.get('one')).toBe(1)
    }))
})

test('settled waits for the release of a lease after a failed load', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 40)
    cache.getOrSet('key', fail).catch(() => undefined)
    await cache.settled()
    expect(keysOf(cluster)).toEqual(['warm up'])
  }))

test('each call of settled waits for all earlier work, and for no later work', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const waits = [300, 100, 600, 2_000].map((ms) => {
      void cache.getOrSet(`key ${ms}`, slow(cluster, 'row', ms).loader)
      return [timed(cluster, () => cache.settled()), timed(cluster, () => cache.settled())]
    })
    const ends = await Promise.all(waits.flat())
    expect(ends.map(({ ms }) => Math.floor(ms / 100))).toEqual([3, 3, 3, 3, 6, 6, 20, 20])
    expect(await timed(cluster, () => cache.settled())).toEqual({ end: undefined, ms: 0 })
  }))

test('settled resolves when a hung reload times out, or when the client closes', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await storeStale(cluster, cache)
    await cache.getOrSet('key', hang, { ...times, timeout: 2_000 })
    const { end, ms } = await timed(cluster, () => cache.settled())
    expect([end, Math.floor(ms / 100)]).toEqual([undefined, 20])
    await other.getOrSet('key', hang, times)
    const waiting = timed(cluster, () => other.settled())
    await other.close({ timeout: 0 })
    expect((await waiting).ms).toBeLessThan(50)
  }))

test.each([
  ['until it arrives', 600, 600, 900],
  ["for at most the client's timeout", Infinity, 2_000, 2_100],
])('settled waits for the retry of an invalidation %s', (_, outageMs, minMs, maxMs) =>
  inVirtualTime(async ({ cluster }) => {
    const { addresses, runtime, time } = cluster
    const cache = await connect(addresses, { runtime, retryInvalidations: true, timeout: 2_000 })
    cache.on('error', () => undefined)
    const untilMs = time.nowMs + outageMs
    cluster.script = (): ScriptedResponse => (time.nowMs < untilMs ? refused('DISK_FULL') : 'serve')
    cache.invalidate('users', { timeout: 50 }).catch(() => undefined)
    const { ms } = await timed(cluster, () => cache.settled())
    expect(ms).toBeGreaterThanOrEqual(minMs)
    expect(ms).toBeLessThan(maxMs)
    await cache.close()
  }),
)
