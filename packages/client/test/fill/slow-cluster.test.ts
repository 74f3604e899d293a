// A slow cluster fails no call whose loader needs at most half of the timeout (docs/correctness.md, rule 47).
import { slotOf, tagStatePrefix } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { LoadContext } from '../../src/index.ts'
import { inVirtualTime, setRoundTrip, sleep, slow, timed } from '../support/loaders.ts'
import { ending, refused } from '../support/scripted.ts'

const tags = ['user:1']

test('a call gets its value by the deadline at any round-trip time', async () => {
  const options = fc.constantFrom({}, { tags }, { tags, ttl: 10, staleIfError: '1h' as const })
  await fc.assert(
    fc.property(fc.nat(2_000), options, fc.boolean(), (roundTripMs, given, wasInvalidated) =>
      inVirtualTime(async ({ cluster, cache }) => {
        if (wasInvalidated) await cache.getOrSet('key', () => 'old', { ...given, tags })
        await cache.invalidate(tags)
        setRoundTrip(cluster, roundTripMs)
        const { end, ms } = await timed(cluster, () =>
          cache.getOrSet('key', slow(cluster, 'row', 2_500).loader, given),
        )
        expect(end).toBe('row')
        expect(ms).toBeLessThanOrEqual(5_004)
      }),
    ),
    { numRuns: 30 },
  )
})

test('a cluster with round trips of 0.6 s still stores a tagged value', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    setRoundTrip(cluster, 600)
    expect(await cache.getOrSet('key', slow(cluster, 'row', 1_500).loader, { tags })).toBe('row')
    expect(await cache.get('key')).toBe('row')
  }))

test('the pause after a lease that came too late ends with the budget', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('key', 'old').then(() => cache.del('key'))
    // Two round trips take longer than the lease of 200 ms, and nearly the budget of 225 ms.
    setRoundTrip(cluster, 110)
    expect(await cache.getOrSet('key', slow(cluster, 'row', 250).loader, { timeout: 500 })).toBe('row')
  }))

test('while only the shard of the tags is away, no call waits for a load that cannot be stored', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    cluster.serves = (_, slot) => slot !== slotOf(Buffer.from(tagStatePrefix('')))
    const source = slow(cluster, 'row', 700)
    const calls = []
    for (let step = 0; step < 8; step += 1) {
      for (const client of [cache, other])
        calls.push(timed(cluster, () => client.getOrSet('key', source.loader, { tags, timeout: 1_500 })))
      await sleep(cluster, 50)
    }
    expect(new Set((await Promise.all(calls)).map(({ end }) => end))).toEqual(new Set(['row']))
    expect(source.calls).toBeLessThanOrEqual(4)
  }))

test('a call does not share the cluster’s error with which a caller with whenAway fail gives up', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    cluster.serves = (_, slot) => slot !== slotOf(Buffer.from(tagStatePrefix('')))
    const strict = ending(cache.getOrSet('key', () => 'row', { tags, whenAway: 'fail', timeout: 200 }))
    expect(await cache.getOrSet('key', () => 'row', { tags, timeout: 1_000 })).toBe('row')
    expect(await strict).toHaveProperty('code')
  }))

test('awayAfter limits the wait before the loader and the wait for the write', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const call = (key: string, loader: () => string) =>
      timed(cluster, () => cache.getOrSet(key, loader, { awayAfter: 50 }))
    const slowDown = () => (setRoundTrip(cluster, 600), 'row')
    expect(await call('a', slowDown)).toEqual({ end: 'row', ms: 4 + 50 })
    expect(await call('b', () => 'row')).toEqual({ end: 'row', ms: 50 })
    expect(await cache.getMany(['a', 'b'])).toEqual(new Map([['a', 'row']]))
  }))

test('waiting for another client’s load does not count against awayAfter', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const source = slow(cluster, 'row', 1_000)
    await Promise.all(
      [cache, other].map((client) => client.getOrSet('key', source.loader, { awayAfter: 20 })),
    )
    expect(source.calls).toBe(1)
  }))

test('a lease that is confirmed after the loader has started stores nothing, and is released', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    cluster.script = ({ type }) => (type === 'write' ? refused('NO_LEADER') : 'serve')
    const loader = async () => {
      cluster.script = () => 'serve'
      await other.del('key')
      await sleep(cluster, 300)
      return 'old'
    }
    expect(await cache.getOrSet('key', loader, { awayAfter: 50 })).toBe('old')
    expect(await other.set('key', 'new', { ifAbsent: true })).toMatchObject({ applied: true })
  }))

test('a moment that arrives after the loader has started is not used', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await other.moment()
    cluster.script = (request) =>
      request.type === 'read' && request.keys.some((key) => Buffer.from(key).includes('head'))
        ? refused('NO_LEADER')
        : 'serve'
    const loader = async ({ tag }: LoadContext) => {
      await other.invalidate(tags)
      cluster.script = () => 'serve'
      await sleep(cluster, 300)
      tag(tags)
      return 'old'
    }
    expect(await cache.getOrSet('key', loader, { awayAfter: 50 })).toBe('old')
    expect(await other.get('key')).toBeUndefined()
  }))

test('awayAfter is refused if it could have no effect', () =>
  inVirtualTime(async ({ cache }) => {
    for (const options of [
      { awayAfter: 0 },
      { awayAfter: '5s' },
      { awayAfter: 50, whenAway: 'fail' },
    ] as const)
      expect(await ending(cache.getOrSet('key', () => 1, options))).toMatchObject({
        code: 'ARGUMENT_INVALID',
      })
  }))
