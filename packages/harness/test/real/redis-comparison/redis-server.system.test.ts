// The port for Redis clients answers as redis-server does, and clients of Redis and of Quorate see the same values.
import { createRequire } from 'node:module'
import process from 'node:process'
import { type Cache, connect } from '@quorate/client'
import * as fc from 'fast-check'
import { Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { RedisStore } from 'rate-limit-redis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../../scripts/property-runs.ts'
import { type RedisServer, startRedisServer } from '../../../src/real/redis-comparison/redis-server.ts'
import { findReferenceRedis } from '../../../src/real/redis-comparison/reference-redis.ts'
import { type TestRedisServer, startTestServer } from '../../support/redis-test-server.ts'
import { INSTALL_MS_MAX, skipWithoutReferenceRedis } from '../../support/skip.ts'

interface Lock {
  extend(ttl: number): Promise<Lock>
  unlock(): Promise<void>
}
/** The package has no types. */
const Redlock = createRequire(import.meta.url)('redlock') as new (
  clients: readonly Redis[],
  options: { readonly retryCount: number },
) => { lock(name: string, ttl: number): Promise<Lock> }

/** For a long proof: REDIS_STREAMS=10000 PROPERTY_SEED=7. */
const SEED = propertySeed(20_261_221)
const STREAMS = Number(process.env['REDIS_STREAMS'] ?? 100)
let original: RedisServer | undefined
let server: TestRedisServer
let cache: Cache
let [theirs, ours]: Redis[] = []
beforeAll(async () => {
  const program = await findReferenceRedis()
  if (program !== null) {
    original = await startRedisServer(program)
    theirs = new Redis(original.port)
  }
  server = await startTestServer()
  cache = await connect(server.clientAddress)
  ours = new Redis(server.port)
}, INSTALL_MS_MAX)
afterAll(async () => {
  theirs?.disconnect()
  ours?.disconnect()
  await cache.close()
  await server.close()
  await original?.stop()
})

const key = fc.constantFrom('a', 'b', '{a}c')
/** These keys are in one slot, also in another database. */
const sameSlotKey = fc.constantFrom('{a}', '{a}c', '{a}d')
const text = fc.constantFrom(
  '',
  '0',
  '1',
  '-5',
  '007',
  '3.5',
  ' 10',
  'x',
  'é',
  '1e2',
  'long text of some words',
)
const integer = fc.constantFrom('0', '1', '-1', '-3', '2', '5', '100', 'x', '1.5', '')
const largeInteger = fc.constantFrom(
  '2',
  '-3',
  '9007199254740990',
  '-9007199254740991',
  '9223372036854775806',
  '-9223372036854775808',
)
const seconds = fc.constantFrom('100', '1000', '0', '-1', 'x')
/** Two equal times would differ by the ms between their commands, and GT and LT would compare them. */
const anySeconds = fc.oneof(
  fc.constantFrom('0', '-1', 'x'),
  fc.integer({ min: 10, max: 1_000_000 }).map(String),
)
const command = fc.oneof(
  fc.tuple(
    fc.constantFrom('get', 'strlen', 'getdel', 'incr', 'decr', 'type', 'ttl', 'persist', 'getex', 'exists'),
    key,
  ),
  fc.tuple(fc.constantFrom('set', 'setnx', 'getset', 'append', 'incrbyfloat'), key, text),
  fc.tuple(fc.constantFrom('incrby', 'decrby'), key, integer),
  // Large counters have a key of their own, because Redis rounds them in INCRBYFLOAT.
  fc.tuple(fc.constantFrom('set', 'incrby', 'decrby'), fc.constant('{a}n'), largeInteger),
  fc.tuple(fc.constantFrom('incr', 'decr', 'get'), fc.constant('{a}n')),
  fc.tuple(fc.constantFrom('getrange'), key, integer, integer),
  fc.tuple(fc.constant('getbit'), key, integer),
  fc.tuple(
    fc.constant('setbit'),
    key,
    fc.constantFrom('0', '7', '9', '-1', 'x'),
    fc.constantFrom('0', '1', '2'),
  ),
  fc.tuple(fc.constantFrom('setrange'), key, fc.constantFrom('0', '1', '3', '-1', 'x'), text),
  fc.tuple(fc.constantFrom('setex'), key, seconds, text),
  fc.tuple(fc.constantFrom('expire'), key, anySeconds, fc.constantFrom('NX', 'xx', 'GT', 'LT', 'ZZ')),
  fc.tuple(fc.constantFrom('expire'), key, seconds),
  fc
    .tuple(
      key,
      text,
      fc.subarray(['NX', 'xx', 'GET', 'KEEPTTL', 'EX 100', 'EXAT 2000000000', 'PX 0', 'EX'], {
        maxLength: 3,
      }),
    )
    .map(([name, value, options]) => ['set', name, value, ...options.flatMap((option) => option.split(' '))]),
  fc
    .tuple(key, fc.constantFrom('PERSIST', 'EX 50', 'EX 0', 'NX'))
    .map(([name, option]) => ['getex', name, ...option.split(' ')]),
  fc.tuple(fc.constantFrom('del', 'mget', 'exists', 'touch', 'unlink'), key, key),
  fc.tuple(fc.constantFrom('mset', 'msetnx'), sameSlotKey, text, sameSlotKey, text),
  fc.tuple(fc.constantFrom('rename', 'renamenx', 'copy'), sameSlotKey, sameSlotKey),
  fc.tuple(fc.constant('copy'), sameSlotKey, sameSlotKey, fc.constantFrom('REPLACE', 'x')),
  fc.constantFrom(
    ['mset', 'a'],
    ['mset', 'a', '1', 'b', '2'],
    ['multi'],
    ['exec'],
    ['exec'],
    ['discard'],
    ['unwatch'],
  ),
  fc.constantFrom(
    ['dbsize'],
    ['get'],
    ['nosuch', 'a', 'b'],
    ['keys', '*'],
    ['keys', '[^b]'],
    ['select', '1'],
    ['select', '0'],
    ['select', '99'],
  ),
)

/**
 * The two servers run a command at different moments, so the seconds that a key has left may differ by the time that the commands took. A
 * relative expiry is rounded down only after half a second, but an absolute one, which is years away, at any moment.
 */
const isSameTtl = (one: unknown, other: unknown, tookMs: number): boolean =>
  typeof one === 'number' &&
  typeof other === 'number' &&
  Math.min(one, other) > 0 &&
  Math.abs(one - other) <= (other > 1e8 ? Math.ceil(tookMs / 1000) : Math.round(tookMs / 1000))

describe('Redis clients', () => {
  it(`the Redis port answers random commands as redis-server does (seed ${SEED})`, async (context) => {
    await skipWithoutReferenceRedis(context)
    const answers = async (
      redis: Redis | undefined,
      commands: readonly (readonly string[])[],
    ): Promise<unknown[]> => {
      await redis?.flushall()
      const seen = []
      for (const [name = '', ...given] of commands) {
        const reply: unknown = await redis?.call(name, ...given).catch((error: Error) => error.message)
        seen.push(Array.isArray(reply) && name === 'keys' ? reply.map(String).toSorted() : reply)
      }
      await redis?.discard().catch(() => undefined)
      await redis?.select(0)
      return seen
    }
    await fc.assert(
      fc.property(fc.array(command, { minLength: 1, maxLength: 12 }), async (commands) => {
        const startMs = performance.now()
        const [expected, seen] = await Promise.all([answers(theirs, commands), answers(ours, commands)])
        const tookMs = performance.now() - startMs
        const isTolerated = (at: number): boolean =>
          commands[at]?.[0] === 'ttl' && isSameTtl(seen[at], expected[at], tookMs)
        expect(seen.map((reply, at) => (isTolerated(at) ? expected[at] : reply))).toEqual(expected)
      }),
      { seed: SEED, numRuns: STREAMS },
    )
  })

  it('a Redis client and a Quorate client see the same values', async () => {
    const database = cache.database(0)
    await Promise.all([
      database.set('shared', { a: 1 }),
      database.set('digits', '7'),
      ours?.set('text', 'é'),
      ours?.set('count', 5),
    ])
    expect(await ours?.mget('shared', 'digits', 'text')).toEqual(['{"a":1}', '7', 'é'])
    expect([await database.get('text'), await database.get('count')]).toEqual(['é', 5])
    expect([await ours?.incr('digits'), await database.incr('count'), await ours?.get('count')]).toEqual([
      8,
      6,
      '6',
    ])
  })

  it('concurrent APPENDs from several clients all apply', async () => {
    await ours?.del('log')
    const others = Array.from({ length: 5 }, () => new Redis(`redis://${server.address}`))
    const appended = others.flatMap((one) => Array.from({ length: 20 }, () => one.append('log', 'x')))
    const lengths = await Promise.all(appended)
    for (const one of others) one.disconnect()
    expect(new Set(lengths).size).toBe(100)
    expect(await ours?.strlen('log')).toBe(100)
  })

  it('MULTI with WATCH changes several keys atomically, unless a watched key has changed', async () => {
    const other = new Redis(`redis://${server.address}`)
    await ours?.mset({ '{t}from': 10, '{t}to': 0 })
    const move = async (): Promise<boolean> => {
      const mine = new Redis(`redis://${server.address}`)
      try {
        await mine.watch('{t}from')
        const left = Number(await mine.get('{t}from'))
        return (
          (await mine
            .multi()
            .set('{t}from', left - 1)
            .incr('{t}to')
            .exec()) !== null
        )
      } finally {
        mine.disconnect()
      }
    }
    const done = (await Promise.all(Array.from({ length: 8 }, move))).filter(Boolean).length
    expect(done).toBeGreaterThan(0)
    expect(await other.mget('{t}from', '{t}to')).toEqual([String(10 - done), String(done)])
    await ours?.watch('{t}from')
    await other.incr('{t}from')
    expect(await ours?.multi().del('{t}from').exec()).toBe(null)
    expect(await ours?.rename('{t}to', 'b')).toBe('OK')
    expect(await ours?.multi().set('x', 1).set('y', 2).get('x').exec()).toEqual([
      [null, 'OK'],
      [null, 'OK'],
      [null, '1'],
    ])
    other.disconnect()
  })

  it('SCAN returns each key once, page by page, and only the keys of the selected database', async () => {
    await ours?.flushall()
    const names = Array.from({ length: 50 }, (_, at) => `key:${at}`)
    await Promise.all(names.map((name) => ours?.set(name, 1)))
    await ours?.select(1)
    await ours?.set('other', 1)
    expect(await ours?.keys('*')).toEqual(['other'])
    await ours?.select(0)
    const found: string[] = []
    for await (const page of ours?.scanStream({ match: 'key:*', count: 7 }) ?? [])
      found.push(...(page as string[]))
    expect(found.toSorted()).toEqual(names.toSorted())
  })

  it('well-known lock and rate-limit packages that send scripts work on the Redis port', async () => {
    const outcomes = async (redis: Redis | undefined): Promise<unknown> => {
      if (redis === undefined) return null
      await redis.flushall()
      const locks = new Redlock([redis], { retryCount: 0 })
      const lock = await locks.lock('seat', 10_000)
      const second = await locks.lock('seat', 10_000).catch(({ name }: Error) => name)
      const longer = await lock.extend(20_000)
      const left = await redis.pttl('seat')
      await longer.unlock()
      const gone = await redis.exists('seat')
      const limiter = new RateLimiterRedis({ storeClient: redis, points: 3, duration: 100 })
      const consume = (): Promise<number> =>
        limiter.consume('user').then(
          ({ remainingPoints }) => remainingPoints,
          ({ msBeforeNext }: { readonly msBeforeNext: number }) => -Math.round(msBeforeNext / 10_000),
        )
      const consumed = await Promise.all([consume(), consume(), consume(), consume()])
      const store = new RedisStore({
        sendCommand: (name, ...given) => redis.call(name, ...given) as Promise<string>,
      })
      await store.init({ windowMs: 100_000 } as Parameters<typeof store.init>[0])
      const hits = []
      for (let at = 0; at < 3; at += 1) hits.push((await store.increment('client')).totalHits)
      hits.push((await store.get('client'))?.totalHits, (await store.get('nobody'))?.totalHits)
      return { second, isLonger: left > 10_000, gone, consumed, hits }
    }
    const expected = {
      second: 'LockError',
      isLonger: true,
      gone: 0,
      consumed: [2, 1, 0, -10],
      hits: [1, 2, 3, 3, Number.NaN],
    }
    for (const redis of theirs === undefined ? [ours] : [ours, theirs])
      expect(await outcomes(redis)).toEqual(expected)
  })
})
