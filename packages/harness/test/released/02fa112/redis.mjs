// Programs that were written for Redis, whose URL has changed; and a client of Quorate that sees the same keys.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { Cluster, Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import Redlock from 'redlock'

const [endpoint] = process.env.QUORATE_ENDPOINTS.split(',')
const port = Number(endpoint.split(':')[1]) + 50
const url = `redis://127.0.0.1:${port}`
const redis = new Redis(url)
const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })

// Texts, counters, times to live.
const key = (name) => `{released:redis}${name}`
await redis.del(key('a'), key('b'), key('n'))
assert.equal(await redis.set(key('a'), 'one', 'PX', 60_000, 'NX'), 'OK')
assert.equal(await redis.set(key('a'), 'two', 'NX'), null)
assert.ok((await redis.pttl(key('a'))) > 0)
assert.deepEqual(await redis.mget(key('a'), key('b')), ['one', null])
assert.equal(await redis.incrby(key('n'), 5), 5)
assert.equal(await redis.expire(key('n'), 60), 1)
assert.equal(await redis.append(key('a'), '!'), 4)
assert.deepEqual(await redis.exists(key('a'), key('b')), 1)
assert.deepEqual((await redis.keys(`${key('')}*`)).toSorted(), [key('a'), key('n')])
assert.deepEqual(await redis.multi().get(key('a')).incr(key('n')).exec(), [
  [null, 'one!'],
  [null, 6],
])
await redis.watch(key('n'))
await cache.incr(key('n'))
assert.equal(await redis.multi().set(key('n'), 0).exec(), null)
await assert.rejects(redis.geoadd(key('list'), 0, 0, 'a'), /unknown command/)

// The same keys for both kinds of clients.
assert.equal(await cache.get(key('n')), 7)
assert.equal(await cache.get(key('a')), 'one!')
await redis.set(key('b'), Buffer.from([255, 0]))
assert.deepEqual(await cache.get(key('b')), new Uint8Array([255, 0]))
await cache.set(key('b'), { a: 1 })
assert.equal(await redis.get(key('b')), '{"a":1}')

// Other clients, and what is built on them.
const node = createClient({ url })
await node.connect()
assert.equal(await node.set(key('b'), 'three', { expiration: { type: 'EX', value: 60 } }), 'OK')
const found = []
for await (const keys of node.scanIterator({ MATCH: `${key('')}*` })) found.push(...keys)
assert.deepEqual(new Set(found), new Set([key('a'), key('b'), key('n')]))
await node.close()
const cluster = new Cluster([{ host: '127.0.0.1', port }], { slotsRefreshTimeout: 30_000 })
assert.equal(await cluster.get(key('b')), 'three')
cluster.disconnect()
const limiter = new RateLimiterRedis({ storeClient: redis, points: 2, duration: 60, keyPrefix: key('limit') })
await limiter.delete('ada')
assert.equal((await limiter.consume('ada')).remainingPoints, 1)
const lock = await new Redlock([redis]).lock(key('lock'), 60_000)
assert.equal(await redis.exists(key('lock')), 1)
await lock.unlock()
assert.equal(await redis.exists(key('lock')), 0)
redis.disconnect()
await cache.close()
