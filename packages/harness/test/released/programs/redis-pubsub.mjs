// Pub/sub and keyspace notifications.
import assert from 'node:assert/strict'
import { on, once } from 'node:events'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { createClient } from 'redis'
import { address } from '../support/ports.mjs'

const cache = await connect({ timeout: '1m' })
const [redis, subscriber] = [0, 1].map((node) => new Redis(`redis://${address('redis', node)}`))
const key = (name) => `{released:pubsub}${name}`

// Messages travel between nodes.
const inbox = (event) => {
  const events = on(subscriber, event)
  return async () => (await events.next()).value
}
const [message, matched, sharded] = ['message', 'pmessage', 'smessage'].map(inbox)
await subscriber.subscribe('news')
await subscriber.psubscribe('ne*')
await subscriber.ssubscribe('local')
assert.equal(await redis.publish('news', 'one'), 2)
assert.equal(await redis.spublish('local', 'two'), 1)
assert.deepEqual(await message(), ['news', 'one'])
assert.deepEqual(await matched(), ['ne*', 'news', 'one'])
assert.deepEqual(await sharded(), ['local', 'two'])
assert.deepEqual(await redis.pubsub('CHANNELS', 'ne*'), ['news'])
assert.deepEqual(await redis.pubsub('NUMSUB', 'news'), ['news', 1])
await subscriber.punsubscribe()
await subscriber.sunsubscribe('local')
await redis.multi().set(key('a'), 'sent').publish('news', 'three').exec()
assert.deepEqual(await message(), ['news', 'three'])

const modern = createClient({ url: `redis://${address('redis', 2)}`, RESP: 3 })
await modern.connect()
let hear
const heard = new Promise((resolve) => (hear = resolve))
await modern.subscribe('modern', hear)
await redis.publish('modern', 'four')
assert.equal(await heard, 'four')
await modern.close()

// Notifications cover the writes of other nodes. One may be lost, so the write is repeated.
const channel = `__keyspace@0__:${key('a')}`
await subscriber.subscribe(channel)
assert.equal(await redis.config('SET', 'notify-keyspace-events', 'KEA'), 'OK')
let writing = setInterval(() => void redis.set(key('a'), 'plain'), 200)
assert.deepEqual(await message(), [channel, 'set'])
clearInterval(writing)

// At the cluster port, one of the nodes announces a write of Quorate's client.
const listeners = [0, 1, 2].map((node) => new Redis(`redis://${address('redisCluster', node)}`))
await Promise.all(listeners.map((one) => one.subscribe(channel)))
writing = setInterval(() => void cache.set(key('a'), 'native'), 200)
assert.deepEqual(await Promise.race(listeners.map((one) => once(one, 'message'))), [channel, 'set'])
clearInterval(writing)
await redis.config('SET', 'notify-keyspace-events', '')
for (const client of [subscriber, redis, ...listeners]) client.disconnect()
await cache.close()
