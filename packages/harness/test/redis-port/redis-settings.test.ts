// The Redis ports with the cluster's settings, on a real node in memory.
import type { Cache, RedisSettings } from '@quorate/client'
import { type ChainableCommander, Redis } from 'ioredis'
import { createClient } from 'redis'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startMemoryServer } from '../support/redis-test-server.ts'

async function open(settings?: Partial<RedisSettings>) {
  const caches: Cache[] = []
  const server = await startMemoryServer({
    withSnapshot: (cache) => {
      caches.push(cache)
      return cache
    },
  })
  onTestFinished(() => server.close())
  const client = (db = 0, port = server.port): Redis => {
    const one = new Redis(port, '127.0.0.1', { db, retryStrategy: null })
    onTestFinished(() => one.disconnect())
    return one
  }
  const earlier = client(0, server.clusterPort)
  await earlier.ping()
  const [cache = expect.unreachable()] = caches
  if (settings !== undefined) await cache.admin.apply({ redis: settings })
  return { cache, client, earlier, redis: client() }
}

describe('at the plain port', () => {
  it('commands, transactions and scripts take any keys', async () => {
    const { redis } = await open()
    await redis.watch('a', 'b')
    const replies = await redis.multi().msetnx('a', 1, 'b', 2).rename('a', 'c').exec()
    expect(replies?.map(([, reply]) => reply)).toEqual([1, 'OK'])
    expect(await redis.eval("return redis.call('mget', 'b', 'c')", 0)).toEqual(['2', '1'])
  })

  it('the prefix of the database does not count towards the limit of a key', async () => {
    const { redis } = await open()
    expect(await redis.sadd('k'.repeat(16_384), 'member')).toBe(1)
    await expect(redis.sadd('k'.repeat(16_385), 'member')).rejects.toThrow('1 to 16384 bytes')
  })

  it('SELECT, RESET, MULTI, COPY and scripts mean the same databases by their numbers', async () => {
    const { redis, client } = await open()
    await redis.set('connect', 1)
    await redis.multi().select(1).set('multi', 1).copy('multi', 'copy', 'DB', 1).exec()
    await redis.eval("redis.call('select', 1) redis.call('set', 'script', 1)", 0)
    expect(await redis.client('INFO')).toContain(' db=1 ')
    await redis.reset()
    await redis.set('reset', 1)
    const keysOf = async (db: number) => (await client(db).keys('*')).toSorted()
    expect([await keysOf(0), await keysOf(1)]).toEqual([
      ['connect', 'reset'],
      ['copy', 'multi', 'script'],
    ])
  })

  it('ioredis and node-redis with database 20 in their URL report the step, and write nowhere', async () => {
    const { redis, client } = await open()
    const step = 'subtract 16, and use database 4 of the --redis port'
    await expect(
      client(20)
        .on('error', () => {})
        .set('a', 1),
    ).rejects.toThrow(step)
    const url = `redis://127.0.0.1:${redis.options.port}/20`
    const nodeRedis = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => {})
    await expect(nodeRedis.connect()).rejects.toThrow(step)
    expect(await redis.info('keyspace')).toBe('# Keyspace\r\n')
  })

  it('every way to use the keys of two databases together fails with an error that says so', async () => {
    const { redis } = await open()
    const script = (call: string) =>
      `redis.call('get', 'a') redis.call('select', 1) return redis.${call}('get', 'b')`
    const lastOf = async (transaction: ChainableCommander) => (await transaction.exec())?.at(-1)?.[0]
    const attempts = [
      () => redis.copy('a', 'b', 'DB', 1),
      () => redis.eval(script('call'), 0),
      () => redis.eval(script('pcall'), 1, 'a'),
      () => lastOf(redis.multi().copy('a', 'b', 'DB', 1)),
      () => lastOf(redis.multi().set('a', 1).eval(script('call'), 0)),
      () => lastOf(redis.multi().select(2).set('a', 1).select(0).set('a', 1)),
      () => redis.watch('a').then(() => lastOf(redis.multi().select(1).set('b', 1))),
      async () => {
        await redis.pipeline().watch('a').select(1).exec()
        return redis.watch('b').then(() => lastOf(redis.multi().set('b', 1)))
      },
    ]
    const errors: string[] = []
    for (const attempt of attempts) errors.push(String(await attempt().catch(String)))
    expect(errors).toEqual(
      attempts.map(() => expect.stringMatching(/^ReplyError: ERR .* only one database$/)),
    )
  })

  it("INFO and FLUSHALL leave out the keys of Quorate's client, and CLUSTER is refused", async () => {
    const { redis, client, cache } = await open()
    await Promise.all([cache.set('native', 1), redis.mset('a', 1, 'b', 1), client(15).set('c', 1)])
    expect((await redis.info('keyspace')).match(/db\d+:keys=\d+/g)).toEqual(['db0:keys=2', 'db15:keys=1'])
    await redis.flushall()
    expect([await redis.info('keyspace'), await cache.has('native')]).toEqual(['# Keyspace\r\n', true])
    expect(await redis.info('cluster')).toContain('cluster_enabled:0')
    await expect(redis.cluster('SLOTS')).rejects.toThrow('ERR This instance has cluster support disabled')
  })

  it("a subscriber hears each change once, under its own number, and nothing of Quorate's client", async () => {
    const { redis, client, cache } = await open()
    await redis.config('SET', 'notify-keyspace-events', 'K$')
    const [subscriber, channels] = [client(), [] as string[]]
    subscriber.on('pmessage', (_, channel) => channels.push(channel))
    await subscriber.psubscribe('__key*__:*')
    await cache.set('native', 1)
    await redis.set('a', 1)
    await client(2).set('b', 1)
    await expect.poll(() => channels, { interval: 5 }).toContain('__keyspace@2__:b')
    expect(channels).toEqual(['__keyspace@0__:a', '__keyspace@2__:b'])
  })
})

describe('with lock prefixes', () => {
  it('exactly the strings under the prefixes are pinned, also on a connection that was already open', async () => {
    const { earlier: redis, cache } = await open({ lockPrefixes: ['lock:'] })
    const pinnedBytes = async (): Promise<number> => {
      const [report] = await cache.status()
      const shards = report?.status?.['shards'] as readonly { pinnedBytes?: number }[]
      return shards.reduce((sum, shard) => sum + (shard.pinnedBytes ?? 0), 0)
    }
    const writes = [
      (key: string) => redis.set(key, 'owner'),
      (key: string) => redis.set(key, 'owner', 'PX', 60_000, 'NX'),
      (key: string) => redis.setex(key, 60, 'owner'),
      (key: string) => redis.mset(key, 'owner'),
      (key: string) => redis.incr(key),
      (key: string) => redis.eval("redis.call('set', KEYS[1], 'owner', 'ex', 60)", 1, key),
    ]
    const pins: boolean[] = []
    for (const prefix of ['lock:', 'data:'])
      for (const [at, write] of writes.entries()) {
        const before = await pinnedBytes()
        await write(`${prefix}${at}`)
        pins.push((await pinnedBytes()) > before)
      }
    expect(pins).toEqual([...writes.map(() => true), ...writes.map(() => false)])
  })
})
