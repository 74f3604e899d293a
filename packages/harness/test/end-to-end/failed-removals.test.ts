// Failed removals on real nodes in a simulated world (docs/internals/tags.md, "Failed removals").
import { inspect } from 'node:util'
import { type Cache, type Client, type ConnectOptions, type Keyspace, QuorateError } from '@quorate/client'
import { AS_KEPT, AS_LOADED, keepRemoval } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { NearWorld } from '../support/near-world.ts'

const quick = { timeout: 100 }
const kept = { outcome: 'unknown', message: expect.stringContaining('repeats the removal') }
const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error)

/** Fails a removal while the cluster answers, so that the test's next calls come before the first repeat. */
const failRemoval = (keys: object, key: string): unknown =>
  keepRemoval(keys, key, new QuorateError('TIMEOUT', 'not-done', 'the deadline passed'))

async function start(options: ConnectOptions = {}) {
  const near = await NearWorld.start({ shards: 2 })
  const host = near.nextProgram
  const program = await near.program(options)
  const { cache: other } = await near.program()
  const cache = program.cache as Client
  const errors: unknown[] = []
  cache.on('error', ({ error }) => errors.push(error))
  const repeats = () => program.events.filter(({ isRepeat }) => isRepeat === true)
  /** Cuts the first client off. A write from that time is too late when it arrives. */
  const outage = async (during: () => Promise<unknown>): Promise<void> => {
    near.cutOff(host)
    await near.wait(during())
    await near.pass(2_000)
    near.cutOff()
    await near.wait(cache.settled())
  }
  const load = (...keys: string[]) => near.wait(Promise.all(keys.map((key) => other.getOrSet(key, () => 1))))
  const found = async (...keys: string[]) => [...(await near.wait(other.getMany(keys))).keys()]
  return { near, program, cache, other, errors, repeats, outage, load, found }
}

type Keys = Pick<Keyspace<unknown>, 'del' | 'delMany' | 'getOrSet' | 'get'>
const places: Record<string, (cache: Cache) => Keys> = {
  'the cache': (cache) => cache,
  'a keyspace': (cache) => cache.keyspace('k:'),
  'a database': (cache) => cache.database(0),
}

test.each(Object.entries(places))('a failed del and delMany in %s arrive after the outage', async (_, of) => {
  const { near, cache, other, errors, outage } = await start()
  const keys = ['a', 'b', 'c']
  for (const key of keys) await near.wait(of(other).getOrSet(key, () => 'old'))
  await outage(async () => {
    const bytes = Buffer.from('a')
    const removal = errorOf(of(cache).del(bytes, quick))
    bytes.fill('x')
    expect(await removal).toMatchObject({ ...kept, operation: 'del' })
    expect(await errorOf(of(cache).delMany(['b', 'c'], quick))).toMatchObject({ outcome: 'unknown' })
  })
  for (const key of keys) expect(await near.wait(of(other).get(key))).toBeUndefined()
  expect(errors).toEqual([])
})

test("a repeat removes a fill lease, but not another client's counter, session, claim or lock", async () => {
  const { near, cache, other, outage, found, repeats } = await start()
  const keys = ['counter', 'session', 'claim', 'lock', 'loading']
  let endLoad: (value: string) => void = () => undefined
  let loading: Promise<unknown> = Promise.resolve()
  await outage(async () => {
    await errorOf(cache.delMany(keys, quick))
    await other.incr('counter')
    await other.set('session', 1, { ttl: '1h', ...AS_KEPT })
    await other.set('claim', 1, { ifAbsent: true })
    await other.lock('lock')
    loading = other.getOrSet('loading', () => new Promise((end) => (endLoad = end)), { timeout: '1m' })
  })
  endLoad('old')
  await near.wait(loading)
  expect(repeats().filter(({ outcome }) => outcome === 'ok').length).toBeGreaterThanOrEqual(keys.length)
  expect(await found(...keys)).toEqual(['counter', 'session', 'claim', 'lock'])
})

const reads: Record<string, (cache: Cache, key: string) => Promise<unknown>> = {
  get: (cache, key) => cache.get(key),
  'a stale get': (cache, key) => cache.get(key, { consistency: 'stale', maxAge: '1m' }),
  has: async (cache, key) => ((await cache.has(key)) ? 1 : undefined),
  getMany: async (cache, key) => (await cache.getMany([key])).get(key),
  getOrSet: (cache, key) => cache.getOrSet(key, () => undefined),
  update: async (cache, key) => (await cache.update(key, (value) => value)).value,
  scan: async (cache, key) => (await cache.scan(key).next()).value?.value,
  incr: async (cache, key) => (await cache.incr(key)) - 1 || undefined,
  'a conditional set': async (cache, key) =>
    (await cache.set(key, 2, { ifAbsent: true })).applied ? undefined : 1,
  'a conditional set with tags': async (cache, key) =>
    (await cache.set(key, 2, { ifAbsent: true, tags: ['t'] })).applied ? undefined : 1,
  transaction: (cache, key) =>
    cache.transaction(async (tx) => (await Promise.all([tx.get(key), tx.get(`{${key}}last`)]))[0]),
  transact: async (cache, key) =>
    (await cache.transact([{ op: 'check', key, ifAbsent: true }])).applied ? undefined : 1,
}

test.each(Object.entries(reads))(
  'before the repeat, %s misses a loaded value, but no other',
  async (_, read) => {
    const { near, program, cache, other, load } = await start({
      nearCacheBytes: 100_000,
      consistency: 'lease',
    })
    await load('loaded')
    await near.wait(other.set('plain', 1))
    await near.remember(program, 'loaded', 'plain')
    for (const key of ['loaded', 'plain']) failRemoval(cache, key)
    expect(await near.wait(Promise.all([read(cache, 'loaded'), read(cache, 'plain')]))).toEqual([
      undefined,
      1,
    ])
  },
)

test('in the outage, a read of the key fails as not done, getOrSet loads, and other keys still come from memory', async () => {
  const { near, program, cache, outage, load } = await start({
    nearCacheBytes: 100_000,
    consistency: 'lease',
  })
  await load('a', 'b')
  await near.remember(program, 'a', 'b')
  const stale = { consistency: 'stale', maxAge: '1m', ...quick } as const
  await outage(async () => {
    await errorOf(cache.del('a', quick))
    expect(await errorOf(cache.get('a', stale))).toMatchObject({ outcome: 'not-done', operation: 'get' })
    expect([await cache.getOrSet('a', () => 2), await cache.get('b', stale)]).toEqual([2, 1])
  })
})

test('without a leader, a stale read of the key fails, although a follower has its old value', async () => {
  const { near, cache, load } = await start()
  await load('a', 'b')
  await near.pass(1_000)
  near.world.hub.partition((from, to) => from.startsWith('n') && to.startsWith('n'))
  await near.pass(5_000)
  // The client learns of the outage, and then fails its repeats long before the deadline of the read.
  for (let call = 0; call < 3; call += 1) await near.wait(errorOf(cache.del('a')))
  const read = (key: string) => near.wait(errorOf(cache.get(key, { consistency: 'stale' })))
  expect([await read('a'), await read('b')]).toMatchObject([{ outcome: 'not-done' }, 1])
})

const unkept: Record<string, (cache: Cache) => Promise<unknown>> = {
  'a conditional del': (cache) => cache.del('k:a', { ifPresent: true, ...quick }),
  'an aborted del': (cache) => cache.del('k:a', { signal: AbortSignal.abort() }),
  'an aborted delMany': (cache) => cache.delMany(['k:a'], { signal: AbortSignal.abort() }),
  'a del with retryInvalidations: false': (cache) =>
    cache.keyspace('k:', { retryInvalidations: false }).del('a', quick),
}

test.each(Object.entries(unkept))('%s is not repeated', async (_, remove) => {
  const { cache, outage, load, found, repeats } = await start()
  await load('k:a')
  await outage(async () => expect(await errorOf(remove(cache))).toBeInstanceOf(QuorateError))
  expect([await found('k:a'), repeats()]).toEqual([['k:a'], []])
})

test('a confirmed set cancels the repeat, even if it takes longer than the pause before that repeat', async () => {
  const { near, cache, load, found, repeats } = await start()
  await load('a')
  await near.wait(cache.set('a', 1, AS_LOADED))
  near.world.hub.setFault((from) => [from.startsWith('c') ? 400 : 1])
  failRemoval(cache, 'a')
  const [, read] = await near.wait(Promise.all([cache.set('a', 2, AS_LOADED), cache.get('a')]))
  await near.pass(5_000)
  expect([read, await found('a'), repeats()]).toEqual([2, ['a'], []])
})

test('a repeat does not take the place of a tagged set, which a later write would then overtake', async () => {
  const { near, cache, other, load } = await start()
  await load('a')
  const writes = [cache.set('a', 'first', { ifPresent: true, tags: ['t'] }), cache.set('a', 'second')]
  failRemoval(cache, 'a')
  await near.wait(Promise.all(writes))
  expect(await near.wait(other.get('a'))).toBe('second')
})

test('in a database, a counter does not start from the removed value', async () => {
  const { near, cache, other } = await start()
  await near.wait(other.database(0).getOrSet('a', () => 5))
  failRemoval(cache.database(0), 'a')
  expect(await near.wait(cache.database(0).incr('a'))).toBe(1)
})

test('a set cancels nothing if it fails, or if another removal fails while it runs', async () => {
  const { near, cache, load, found } = await start()
  await load('a', 'b')
  for (const key of ['a', 'b']) failRemoval(cache, key)
  const writes = [errorOf(cache.set('a', 2, { signal: AbortSignal.abort() })), cache.set('b', 2, AS_LOADED)]
  failRemoval(cache, 'b')
  await near.wait(Promise.all(writes).then(() => cache.settled()))
  expect(await found('a', 'b')).toEqual([])
})

test('a client keeps 10,000 removals, and reports once that it drops the others', async () => {
  const { near, cache, errors, load, found } = await start()
  const keys = Array.from({ length: 10_002 }, (_, at) => `k${at}`)
  await load('k0', 'k9999', 'k10000')
  const outcomes = keys.map((key) => (failRemoval(cache, key) as QuorateError).outcome)
  expect(outcomes.slice(-3)).toEqual(['unknown', 'not-done', 'not-done'])
  expect(errors).toMatchObject([{ code: 'OVERLOADED' }])
  await near.wait(cache.settled())
  expect(await found('k0', 'k9999', 'k10000')).toEqual(['k10000'])
})

test('close lets a failed removal and a failed invalidation arrive', async () => {
  const { near, cache, other, errors, load, found } = await start()
  await load('a')
  await near.wait(other.set('b', 1, { tags: ['t'] }))
  failRemoval(cache, 'a')
  await errorOf(cache.invalidate('t', { signal: AbortSignal.abort() }))
  await near.wait(cache.close())
  expect([await found('a', 'b'), errors]).toEqual([[], []])
})

test('close waits through failed repeats, so a removal arrives if the outage ends in time', async () => {
  const { near, cache, errors, outage, load, found } = await start({ timeout: 300 })
  await load('a')
  const closing = Promise.withResolvers<void>()
  await outage(async () => {
    await errorOf(cache.del('a', quick))
    closing.resolve(cache.close({ timeout: 30_000 }))
  })
  await near.wait(closing.promise)
  expect([await found('a'), errors]).toEqual([[], []])
})

test('in an outage, close gives up at its timeout, reports the keys without printing them, and repeats nothing', async () => {
  const { near, cache, errors, outage, load, found } = await start()
  await load('secret')
  await outage(async () => {
    await errorOf(cache.del('secret', quick))
    const startedAt = near.world.time.nowMs
    await cache.close({ timeout: 500 })
    expect(near.world.time.nowMs - startedAt).toBeLessThan(2_000)
    near.world.hub.cut(() => true)
  })
  expect(errors).toMatchObject([{ code: 'CLOSED', cause: { keys: ['secret'] } }])
  expect(inspect(errors, { depth: 5 })).not.toContain('secret')
  expect(await found('secret')).toEqual(['secret'])
})
