// A copy that follows a watch hears of invalidations (docs/correctness.md, rule 29).
import type { Watch, WatchEvent } from '@quorate/client'
import { tagStatePrefix } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { createTestCache } from '../src/index.ts'

async function open() {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  return cache
}

const lineOf = (event: WatchEvent): string => ('key' in event ? `${event.type} ${event.key}` : event.type)

async function take(watch: Watch, count: number): Promise<string[]> {
  const lines: string[] = []
  while (lines.length < count) lines.push(lineOf((await watch.next()).value as WatchEvent))
  return lines
}

/** Keeps a copy until the watch ends. */
function copyOf(watch: Watch): Map<string, unknown> {
  const copy = new Map<string, unknown>()
  void (async () => {
    for await (const event of watch) {
      if (event.type === 'set') copy.set(event.key, event.value)
      else if (event.type === 'gone') copy.delete(event.key)
      else if (event.type === 'gap') copy.clear()
    }
  })()
  return copy
}

test('after any writes, invalidations and losses of tag state, a copy has no entry that a read misses, and lacks none', async () => {
  const cache = await open()
  const [key, tag] = [fc.constantFrom('a', 'b', 'c'), fc.constantFrom('user:1', 'user:2', 'news')]
  const step = fc.record({
    action: fc.constantFrom(
      'tagged',
      'tagged',
      'plain',
      'late',
      'load',
      'del',
      'invalidate',
      'soft',
      'all',
      'evict',
    ),
    key,
    tags: fc.uniqueArray(tag, { minLength: 1 }),
    pauses: fc.boolean(),
  })
  let runs = 0
  const check = fc.property(fc.array(step, { minLength: 4, maxLength: 12 }), async (steps) => {
    const prefix = `run${(runs += 1)}:`
    const space = cache.keyspace(prefix, { tagScope: prefix })
    const since = await space.moment()
    const watch = space.watch({ prefix: '' }, { current: true })
    const copy = copyOf(watch)
    for (const [value, { action, key: name, tags, pauses }] of steps.entries()) {
      const actions = {
        tagged: () => space.set(name, value, { tags }),
        plain: () => space.set(name, value),
        late: () => space.set(name, value, { tags, since }),
        load: () => space.getOrSet(name, () => value, { tags }),
        del: () => space.del(name),
        invalidate: () => space.invalidate(tags),
        soft: () => space.invalidate(tags, { stale: true }),
        all: () => space.invalidateAll(),
        evict: () => cache.del(`${tagStatePrefix(prefix)}tag/${tags[0]}`),
      }
      await actions[action]()
      // Two refills of lost state that overlap an invalidation may disagree, and either result is right.
      if (pauses || action === 'evict') await cache.advanceTime(10)
    }
    const read = async () =>
      [...(await space.getMany(['a', 'b', 'c']))].filter(([, value]) => value !== undefined)
    const expected = Object.fromEntries(await read())
    await expect.poll(() => Object.fromEntries(copy), { interval: 5, timeout: 10_000 }).toEqual(expected)
    await watch.return()
  })
  await fc.assert(check, { numRuns: runsOf(20), endOnFailure: true })
})

test.each(['the cache', 'a database'])(
  'in %s, an invalidation ends only its entries, each with its own version',
  async (where) => {
    const root = await open()
    const cache = where === 'the cache' ? root : root.database(1)
    const { version } = await cache.set('row:1', 'old', { tags: ['user:1'] })
    await cache.set('row:2', 'old', { tags: ['user:2'] })
    const watch = cache.watch({ prefix: 'row:' }, { current: true })
    await take(watch, 3)
    await root.advanceTime('1s')
    await cache.invalidate('user:1')
    expect((await watch.next()).value).toMatchObject({ type: 'gone', key: 'row:1', version, why: 'deleted' })
    await cache.set('row:3', 'new')
    expect(await take(watch, 1)).toEqual(['set row:3'])
  },
)

test('a page that depends on a whole family of tags is gone once a row is invalidated', async () => {
  const cache = await open()
  const tagsFrom = (first: number): string[] => Array.from({ length: 501 }, (_, at) => `row:${first + at}`)
  const rows = () =>
    Promise.all([0, 501].map((first) => cache.getOrSet(`rows:${first}`, () => 1, { tags: tagsFrom(first) })))
  await cache.getOrSet('page', rows)
  const watch = cache.watch({ key: 'page' }, { current: true })
  expect(await take(watch, 2)).toEqual(['set page', 'current'])
  await cache.advanceTime('1s')
  await cache.invalidate('row:7')
  expect(await take(watch, 1)).toEqual(['gone page'])
})

test('a watch hears of an invalidation after an outage', async () => {
  const cache = await open()
  await cache.set('row', 'old', { tags: ['user:1'] })
  const watch = cache.watch({ key: 'row' }, { current: true })
  await take(watch, 1)
  await cache.goAway()
  await cache.advanceTime('1m')
  await cache.comeBack()
  await cache.invalidate('user:1')
  expect((await take(watch, 2)).toSorted()).toEqual(['current', 'gone row'])
})

test('a watch that resumes after tagged entries begins with a gap, and loses no change', async () => {
  const cache = await open()
  const target = { prefix: 'row:' }
  const first = cache.watch(target)
  await first.ready
  await cache.set('row:plain', 1)
  await take(first, 1)
  await cache.set('row:tagged', 1, { tags: ['user:1'] })
  await take(first, 1)
  await first.return()
  await cache.invalidate('user:1')
  await cache.del('row:plain')
  const { cursor } = first
  expect(await take(cache.watch(target, { cursor }), 2)).toEqual(['gap', 'gone row:plain'])
  expect(await take(cache.watch(target, { cursor, current: true }), 2)).toEqual(['gap', 'current'])
})

test('a watch hears of an invalidation at any step of its refill of lost state', async () => {
  const cache = await open()
  const copy = copyOf(cache.watch({ key: 'row' }, { current: true }))
  for (let turns = 0; turns < 40; turns += 1) {
    await cache.set('row', turns, { tags: ['user:1'] })
    await cache.advanceTime('2s')
    expect(copy.get('row')).toBe(turns)
    await cache.del(`${tagStatePrefix('')}tag/user:1`)
    for (let turn = 0; turn < turns; turn += 1) await new Promise(setImmediate)
    await cache.invalidate('user:1')
    await cache.advanceTime('2s')
    expect(copy.has('row'), `after ${turns} turns`).toBe(false)
  }
})

test.each([[undefined], [['user:1']]])(
  'with the tags %j, a copy loses an entry at the end of its ttl, and not of its stale window',
  async (tags) => {
    const cache = await open()
    const load = (key: string) => cache.getOrSet(key, () => 'old', { ttl: '1m', staleIfError: '1h', tags })
    await load('row:before')
    const copy = copyOf(cache.watch({ prefix: 'row:' }, { current: true }))
    await cache.advanceTime('1s')
    await Promise.all(['row:after', 'row:touched', 'row:replaced'].map(load))
    await cache.advanceTime('1s')
    await cache.touch('row:touched', '10m')
    await cache.set('row:replaced', 'new')
    await cache.advanceTime('55s')
    expect(copy.size).toBe(4)
    await cache.advanceTime('6s')
    expect(Object.fromEntries(copy)).toEqual({ 'row:touched': 'old', 'row:replaced': 'new' })
  },
)

test("a write of another scope ends the key's value in a copy", async () => {
  const cache = await open()
  const watch = cache.watch({ prefix: 'page:' })
  await watch.ready
  await cache.set('page:1', 'plain')
  await cache.keyspace('page:', { tagScope: 'other:' }).set('1', 'foreign', { tags: ['news'] })
  await cache.set('page:2', 'plain')
  expect(await take(watch, 2)).toEqual(['set page:1', 'gone page:1'])
})
