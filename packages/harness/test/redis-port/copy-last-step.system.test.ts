// What must not escape `quorate copy --follow` shortly before it ends (docs/correctness.md, rule 44).
import { beforeEach, expect, test } from 'vitest'
import { KeyError, textOf } from '../../../cli/src/copy/resp.ts'
import { redisPackage } from '../../src/real/redis-comparison/redis-server.ts'
import { type Server, startQuorate, startRedis } from '../support/copy-servers.ts'
import { startProxy } from '../support/redis-proxy.ts'
import { startFollowing } from '../support/run-copy.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

beforeEach((context) => skipWithout(context, redisPackage), INSTALL_MS_MAX)

/** Debian's Redis lacks the expiry of fields. So each INFO counts one, and comes after a report of the hash that leaves it as it is. */
async function startExpiringHash(source: Server, writes: () => number): Promise<string> {
  await source.redis.hset('large', ...Array.from({ length: 1_500 }, (_, at) => [`f${at}`, at]).flat())
  let expiries = 0
  return startProxy(source.port, {
    INFO: async ([section], forward) => {
      if (section === 'persistence') return `rdb_changes_since_last_save:${writes()}\r\nrdb_last_save_time:1`
      if (section !== 'stats') return forward()
      await source.redis.hset('large', 'f0', 0)
      return `expired_subkeys:${(expiries += 1)}`
    },
  })
}

test('a large hash that has failed still counts after one of its fields has expired', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  const state = { isRefusing: false }
  const to = await startProxy(target.port, {
    EXEC: async (_, forward) =>
      state.isRefusing ? (await forward(['DISCARD']), new KeyError('OOM')) : forward(),
  })
  const copy = await startFollowing(await startExpiringHash(source, () => 0), to)
  state.isRefusing = true
  await source.redis.hset('large', 'new', 1)
  expect(await copy.end()).toMatchObject({ code: 1, skipped: 1, refusals: [{ key: 'large' }] })
})

test('a large hash whose fields keep expiring is no writer, although other keys are written', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  const from = await startExpiringHash(source, Date.now)
  const copy = await startFollowing(from, target.url, '--prefix', 'large', '--timeout', '2s')
  expect(await copy.end()).toMatchObject({ code: 0 })
  expect(await target.redis.hlen('large')).toBe(1_500)
})

test('the last step restores an evicted key, although the target no longer evicts', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.mset('a', 1, 'b', 2)
  let policy = 'allkeys-lru'
  const to = await startProxy(target.port, {
    INFO: async (_, forward) =>
      `${textOf(await forward())}\r\nmaxmemory:1000000\r\nmaxmemory_policy:${policy}`,
  })
  const copy = await startFollowing(source.url, to)
  await target.redis.del('a')
  policy = 'noeviction'
  expect(await copy.end()).toMatchObject({ code: 0 })
  expect(await target.redis.get('a')).toBe('1')
})

test('the last step restores a key that was evicted under a policy which began and ended during the copy', async () => {
  const [source, target] = [await startRedis(), await startQuorate()]
  await source.redis.mset('a', 1, 'b', 2)
  let evictsOnce = false
  const to = await startProxy(target.port, {
    INFO: async (_, forward) => {
      const policy = evictsOnce ? 'allkeys-lru' : 'noeviction'
      evictsOnce = false
      return `${textOf(await forward())}\r\nmaxmemory:1000000\r\nmaxmemory_policy:${policy}`
    },
  })
  const copy = await startFollowing(source.url, to)
  await target.redis.del('a')
  evictsOnce = true
  await expect.poll(() => evictsOnce, { timeout: 20_000 }).toBe(false)
  expect(await copy.end()).toMatchObject({ code: 0 })
  expect(await target.redis.get('a')).toBe('1')
})

test.each([['FLUSHDB'], ['SWAPDB', '0', '1']])(
  'a %s just before a reported key is read does not delete it in the target',
  async (name, ...args) => {
    const [source, target] = [await startRedis(), await startQuorate()]
    await source.redis.set('key', 1)
    let isDue = false
    const from = await startProxy(source.port, {
      TYPE: async (_, forward) => {
        if (isDue) await ((isDue = false), source.redis.call(name, ...args))
        return forward()
      },
    })
    const copy = await startFollowing(from, target.url, '--db', '0')
    isDue = true
    await source.redis.set('key', 2)
    expect(await copy.end()).toMatchObject({ code: 1, deleted: 0 })
    expect(await target.redis.get('key')).toBe('1')
  },
)
