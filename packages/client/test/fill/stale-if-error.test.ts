// `staleIfError` serves an expired value only if its reload fails.
import { expect, test } from 'vitest'
import type { Cache } from '../../src/index.ts'
import { inVirtualTime, sleep, slow, timed } from '../support/loaders.ts'
import { stop } from '../support/outage.ts'
import { ending, refused } from '../support/scripted.ts'

const tags = ['user:1']
const options = { tags, ttl: 1_000, staleIfError: '1m' } as const
const DOWN = 'the source is down'
const fail = (): never => {
  throw new Error(DOWN)
}

/** Runs the test with a key whose value `old` has just passed its time to live. */
const withExpired: typeof inVirtualTime = (body) =>
  inVirtualTime(async (clients) => {
    await clients.cache.getOrSet('key', () => 'old', options)
    await sleep(clients.cluster, 1_000)
    await body(clients)
  })

test('all callers wait for one reload and get its value, while other readers miss', () =>
  withExpired(async ({ cluster, cache, other }) => {
    const source = slow(cluster, 'new', 3_000)
    const calls = [cache, cache, other, other].map((client) => client.getOrSet('key', source.loader, options))
    await sleep(cluster, 100)
    expect(await other.get('key')).toBeUndefined()
    expect(await Promise.all(calls)).toEqual(['new', 'new', 'new', 'new'])
    expect(source.calls).toBe(1)
    await sleep(cluster, 10)
    expect(cluster.group(1).entries.has('\0fill:key')).toBe(false)
  }))

test('if the loader fails, the call returns the old value and emits the error, until the time is over', () =>
  withExpired(async ({ cluster, cache }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    const stored = () => cluster.group(1).entries.get('key')?.version
    const before = stored()
    expect(before).toBeGreaterThan(0)
    expect(await cache.getOrSet('key', fail, options)).toBe('old')
    expect(errors).toMatchObject([{ message: DOWN }])
    expect(stored()).toBe(before)
    await sleep(cluster, 60_000)
    await expect(cache.getOrSet('key', fail, options)).rejects.toThrow(DOWN)
  }))

test('a loader that takes nine tenths of the timeout counts as failed, but may still store its value', () =>
  withExpired(async ({ cluster, cache }) => {
    const call = () => cache.getOrSet('key', slow(cluster, 'new', 4_800).loader, options)
    expect(await timed(cluster, call)).toEqual({ end: 'old', ms: 4_504 })
    await sleep(cluster, 400)
    expect(await cache.get('key')).toBe('new')
  }))

test('once a reload has hung for a whole timeout, later calls load beside it', () =>
  withExpired(async ({ cluster, cache, other }) => {
    other
      .getOrSet('key', () => new Promise(() => undefined), { ...options, timeout: 30_000 })
      .catch(() => undefined)
    await sleep(cluster, 100)
    expect(await cache.getOrSet('key', () => 'new', options)).toBe('old')
    await sleep(cluster, 1_000)
    expect(await timed(cluster, () => cache.getOrSet('key', () => 'new', options))).toEqual({
      end: 'new',
      ms: 8,
    })
  }))

const changes: Readonly<Record<string, readonly [(cache: Cache) => Promise<unknown>, string]>> = {
  deleted: [(cache) => cache.del('key'), DOWN],
  invalidated: [(cache) => cache.invalidate(tags), DOWN],
  'softly invalidated': [(cache) => cache.invalidate(tags, { stale: true }), 'old'],
  overwritten: [(cache) => cache.set('key', 'newer', { tags }), 'newer'],
}

test.each(Object.entries(changes))(
  'the call reads the key again, in case it was %s during the load',
  (_, [change, end]) =>
    withExpired(async ({ cluster, cache, other }) => {
      const call = () => cache.getOrSet('key', () => change(other).then(fail), options)
      expect(await timed(cluster, call)).toMatchObject({ end })
    }),
)

test('the old value is not served if the key cannot be read again, after an abort, or if the lease is refused', () =>
  withExpired(async ({ cluster, cache }) => {
    const controller = new AbortController()
    const abort = () => (controller.abort(), fail())
    const aborted = cache.getOrSet('key', abort, { ...options, signal: controller.signal })
    expect(await ending(aborted)).toMatchObject({ code: 'ABORTED' })
    await sleep(cluster, 10)
    cluster.script = ({ type }) => (type === 'write' ? refused('NOT_ALLOWED') : 'serve')
    expect(await ending(cache.getOrSet('key', () => 'new', options))).toMatchObject({ code: 'NOT_ALLOWED' })
    cluster.script = () => 'serve'
    await expect(cache.getOrSet('key', () => (stop(cluster), fail()), options)).rejects.toThrow(DOWN)
  }))

test('a reload that finds no row deletes the old value', () =>
  withExpired(async ({ cache }) => {
    expect(await cache.getOrSet('key', () => undefined, options)).toBeUndefined()
    await expect(cache.getOrSet('key', fail, options)).rejects.toThrow(DOWN)
  }))

test('a reload does not undo a deletion', () =>
  withExpired(async ({ cache, other }) => {
    expect(await cache.getOrSet('key', () => other.del('key').then(() => 'new'), options)).toBe('new')
    expect(await cache.get('key')).toBeUndefined()
  }))

test('a softly invalidated value is reloaded before its ttl, and is no fallback inside a loader', () =>
  inVirtualTime(async ({ cache }) => {
    await cache.getOrSet('key', () => 'old', options)
    await cache.invalidate(tags, { stale: true })
    expect(await cache.getOrSet('key', () => 'new', options)).toBe('new')
    await cache.invalidate(tags, { stale: true })
    await expect(cache.getOrSet('page', () => cache.getOrSet('key', fail, options))).rejects.toThrow(DOWN)
  }))

test('with staleWhileRevalidate too, a call waits for the reload only after that shorter time', () =>
  withExpired(async ({ cluster, cache }) => {
    const both = { ...options, staleWhileRevalidate: 2_000 }
    expect(await cache.getOrSet('key', () => 'new', both)).toBe('old')
    await sleep(cluster, 3_100)
    expect(await cache.getOrSet('key', () => 'newer', both)).toBe('newer')
  }))

test('staleIfError requires a ttl', () =>
  inVirtualTime(async ({ cache }) => {
    await expect(cache.getOrSet('key', () => 1, { staleIfError: 1 })).rejects.toThrow(
      'staleIfError requires a ttl',
    )
  }))
