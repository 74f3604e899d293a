// Locks are there until they end or are given back: those of Redis clients when memory runs short, and native locks when the cache is cleared.
import { afterAll, beforeEach, expect, it } from 'vitest'
import { startWithClients } from '../support/redis-test-server.ts'

const MAX_BYTES = 16 * 1_048_576
const PAGE = 'x'.repeat(100_000)
const UNLOCK =
  'if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end'
const EXTEND =
  'if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("pexpire",KEYS[1],ARGV[2]) else return 0 end'
const LOCK_ALL = `for _, key in ipairs(KEYS) do if redis.call("exists", key) == 1 then return 0 end end
  for _, key in ipairs(KEYS) do redis.call("set", key, ARGV[1], "PX", ARGV[2]) end return #KEYS`

const server = await startWithClients({ maxBytes: MAX_BYTES, clientsAt: 'cluster' })
const { redis, cache } = server
beforeEach(async () => void (await redis.flushall()))
afterAll(() => server.close())

/** Writes more than the cluster may keep. */
async function fill(): Promise<void> {
  for (let at = 0; at < (1.6 * MAX_BYTES) / PAGE.length; at += 20)
    await Promise.all(
      Array.from({ length: 20 }, (_, next) => redis.set(`page:${at + next}`, PAGE, 'EX', 900)),
    )
}

it('a Redis lock survives the eviction of cached values, even after the lock was extended', async () => {
  await redis.set('{a}nx', 'me', 'PX', 600_000, 'NX')
  await redis.setnx('{a}setnx', 'me')
  await redis.getset('{a}setnx', 'me again')
  await redis.eval(LOCK_ALL, 2, '{a}1', '{a}2', 'me', 600_000)
  await redis.set('{a}prolonged', 'me', 'PX', 600_000, 'NX')
  await redis.set('{a}prolonged', 'me', 'PX', 700_000, 'XX')
  await redis.eval(EXTEND, 1, '{a}1', 'me', 800_000)
  await redis.multi().pexpire('{a}2', 900_000).set('{a}together', 'me', 'EX', 900, 'NX').exec()
  await redis.set('cached', PAGE, 'EX', 900, 'NX')
  await fill()
  expect(await redis.mget('{a}nx', '{a}setnx', '{a}1', '{a}2', '{a}prolonged', '{a}together')).toEqual([
    'me',
    'me again',
    'me',
    'me',
    'me',
    'me',
  ])
  // Django's `cache.add` writes pages with NX, too.
  expect(await redis.exists('cached')).toBe(0)
})

it('Redis locks beyond their reserved space are refused with an error that names the limit', async () => {
  const locks = Array.from({ length: 2_000 }, (_, at) =>
    redis.set(`${'lock'.repeat(250)}:${at}`, 'x'.repeat(100), 'PX', 600_000, 'NX'),
  )
  const ends = await Promise.allSettled(locks)
  const refused = ends.flatMap((end) => (end.status === 'rejected' ? String(end.reason) : []))
  expect(ends.length - refused.length).toBeGreaterThan(500)
  expect(new Set(refused)).toEqual(
    new Set([
      expect.stringMatching(/OOM .* \(10% of their shard's share of --max-bytes\).*; nothing was done/),
    ]),
  )
  expect(await redis.set('page', PAGE)).toBe('OK')
})

it('the unlock script, DELIFEQ and DELEX release a Redis lock only for its holder', async () => {
  await redis.set('lock', 'me', 'PX', 600_000, 'NX')
  expect(await redis.eval(UNLOCK, 1, 'lock', 'other')).toBe(0)
  expect(await redis.call('DELIFEQ', 'lock', 'other')).toBe(0)
  expect(await redis.call('DELEX', 'lock', 'IFNE', 'me')).toBe(0)
  expect(await redis.exists('lock')).toBe(1)
  expect(await redis.eval(UNLOCK, 1, 'lock', 'me')).toBe(1)
  await redis.set('lock', 'me')
  expect(await redis.call('DELEX', 'lock', 'IFEQ', 'me')).toBe(1)
  await redis.set('lock', 'me')
  expect(await redis.call('DELIFEQ', 'lock', 'me')).toBe(1)
  expect(await redis.exists('lock')).toBe(0)
})

it.each([
  ['FLUSHDB', () => redis.flushdb()],
  ['FLUSHALL', () => redis.flushall()],
  ['KEYS and DEL', async () => Promise.all((await redis.keys('*')).map((key) => redis.del(key)))],
  [
    'SCAN and UNLINK',
    async () => Promise.all((await redis.scan(0, 'COUNT', 100))[1].map((key) => redis.unlink(key))),
  ],
])('a native lock keeps its holder when the cache is cleared by %s', async (_, clear) => {
  const lock = await cache.lock('deploy')
  await cache.set('page', { holder: 'somebody' }, { evict: false })
  await redis.set('mark', 'me', 'PX', 600_000, 'NX')
  await clear()
  await expect(cache.lock('deploy', { timeout: 0 })).rejects.toMatchObject({ code: 'LOCK_HELD' })
  const left = [redis.exists('page'), redis.exists('mark'), redis.dbsize(), redis.randomkey()]
  expect(await Promise.all(left)).toEqual([0, 0, 0, null])
  await lock.release()
})

it('DEL with the name of a native lock releases that lock', async () => {
  const lock = await cache.lock('stuck')
  expect(await redis.del('stuck')).toBe(1)
  await (await cache.lock('stuck', { timeout: 0 })).release()
  await lock.release()
})
