// Keys of up to 16 KiB, in Quorate's client, at the Redis port and in the command.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'
import { quorate } from '../support/quorate.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redis')}`)
const sharing = new Redis(`redis://${address('redisCluster')}`)
const [key, other] = ['a', 'b'].map((end) => 'long:'.padEnd(16_383, 'k') + end)

const watch = cache.watch({ prefix: 'long:' })
await watch.ready
await cache.set(key, 'first')
const { value: change } = await watch.next()
assert.deepEqual([change.key, change.value], [key, 'first'])
await watch.return()

assert.equal(await cache.getOrSet(other, () => 'loaded'), 'loaded')
const scanned = []
for await (const entry of cache.scan('long:')) scanned.push(entry.key)
assert.deepEqual(scanned.toSorted(), [key, other])
assert.deepEqual([await sharing.get(key), await sharing.get(other)], ['first', 'loaded'])
assert.match((await quorate(['get', key, '--timeout', '60s'])).out, /first/)
assert.equal(await cache.keyspace('long:').clear(), 2)

// The prefix of a database does not count.
for (const database of [1, 15]) {
  await redis.select(database)
  await redis.rpush(key, 'job')
  assert.deepEqual(await redis.keys('long:*'), [key])
  assert.deepEqual(await redis.blpop(key, 1), [key, 'job'])
}

for (const client of [redis, sharing]) client.disconnect()
await cache.close()
