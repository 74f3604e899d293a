// node-redis, clients in cluster mode, and libraries that are built on Redis clients.
import assert from 'node:assert/strict'
import { Cluster, Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import Redlock from 'redlock'
import { address, port } from '../support/ports.mjs'

const url = `redis://${address('redis')}`
const redis = new Redis(url)
const key = (name) => `{released:clients}${name}`
await redis.set(key('a'), 'one')

const node = createClient({ url })
await node.connect()
assert.equal(await node.set(key('b'), 'three', { expiration: { type: 'EX', value: 60 } }), 'OK')
const found = []
for await (const keys of node.scanIterator({ MATCH: `${key('')}*` })) found.push(...keys)
assert.deepEqual(new Set(found), new Set([key('a'), key('b')]))
await node.close()
const limiter = new RateLimiterRedis({ storeClient: redis, points: 2, duration: 60, keyPrefix: key('limit') })
await limiter.delete('ada')
assert.equal((await limiter.consume('ada')).remainingPoints, 1)
const lock = await new Redlock([redis]).lock(key('lock'), 60_000)
assert.equal(await redis.exists(key('lock')), 1)
await lock.unlock()
assert.equal(await redis.exists(key('lock')), 0)

// In cluster mode each node lists its own keys, so that their sum is right.
const spread = Array.from({ length: 20 }, (_, index) => `released:cluster:${index}`)
const sharded = new Cluster([{ host: '127.0.0.1', port: port('redisCluster') }], {
  slotsRefreshTimeout: 30_000,
})
await Promise.all(spread.map((one) => sharded.set(one, 1)))
sharded.disconnect()
const listed = []
for (const index of [0, 1, 2]) {
  const one = new Redis(`redis://${address('redisCluster', index)}`)
  listed.push(...(await one.keys('released:cluster:*')))
  one.disconnect()
}
assert.deepEqual(listed.toSorted(), spread.toSorted())
redis.disconnect()
