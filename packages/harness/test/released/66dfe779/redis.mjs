// What Redis clients have gained since 02fa112: pub/sub, notifications, scripts, more commands, and a port for cluster mode.
import assert from 'node:assert/strict'
import { on } from 'node:events'
import { Cluster, Redis } from 'ioredis'
import { connect } from 'quorate'
import { createClient } from 'redis'
import { address, port } from './ports.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
const [redis, subscriber] = [0, 1].map((node) => new Redis(`redis://${address('redis', node)}`))
const key = (name) => `{released:redis}${name}`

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

// Notifications cover the writes of Quorate's client. One may be lost, so the write is repeated.
await subscriber.subscribe(`__keyspace@0__:${key('a')}`)
assert.equal(await redis.config('SET', 'notify-keyspace-events', 'KEA'), 'OK')
const writing = setInterval(() => void cache.set(key('a'), 'native'), 200)
assert.deepEqual(await message(), [`__keyspace@0__:${key('a')}`, 'set'])
clearInterval(writing)
await redis.config('SET', 'notify-keyspace-events', '')
subscriber.disconnect()

// Scripts.
const limit = `local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return { count, redis.call('PTTL', KEYS[1]) > 0 }`
assert.deepEqual(await redis.eval(limit, 1, key('rate'), 600_000), [1, 1])
assert.deepEqual(await redis.evalsha(await redis.script('LOAD', limit), 1, key('rate'), 600_000), [2, 1])

// Commands, each with its reply.
for (const [reply, ...command] of [
  [0, 'SETBIT', key('bits'), 7, 1],
  [1, 'GETBIT', key('bits'), 7],
  [1, 'BITCOUNT', key('bits')],
  [7, 'BITPOS', key('bits'), 1],
  [[3], 'BITFIELD', key('bits'), 'INCRBY', 'u8', 0, 2],
  [[3], 'BITFIELD_RO', key('bits'), 'GET', 'u8', 0],
  [1, 'BITOP', 'NOT', key('not'), key('bits')],
  ['1.5', 'INCRBYFLOAT', key('float'), '1.5'],
  [1, 'MSETNX', key('b'), 'hello', key('c'), 'mine'],
  [5, 'SETRANGE', key('b'), 0, 'j'],
  ['jel', 'GETRANGE', key('b'), 0, 2],
  [1, 'COPY', key('b'), key('d')],
  ['OK', 'RENAME', key('d'), key('e')],
  [0, 'RENAMENX', key('e'), key('b')],
  ['OK', 'SET', key('c'), 'ours', 'IFEQ', 'mine', 'PX', 600_000],
  [0, 'DELIFEQ', key('c'), 'mine'],
  [1, 'DELEX', key('c'), 'IFEQ', 'ours'],
  ['OK', 'SELECT', 9],
  ['OK', 'SET', key('b'), 'in database 9'],
  [key('b'), 'RANDOMKEY'],
  ['OK', 'FLUSHDB'],
  [0, 'DBSIZE'],
  ['OK', 'SELECT', 0],
  ['jello', 'GET', key('b')],
])
  assert.deepEqual(await redis.call(...command), reply, command.join(' '))

// In cluster mode each node lists its own keys, so that their sum is right.
const keys = Array.from({ length: 20 }, (_, index) => `released:cluster:${index}`)
const cluster = new Cluster([{ host: '127.0.0.1', port: port('redisCluster') }], {
  slotsRefreshTimeout: 30_000,
})
await Promise.all(keys.map((one) => cluster.set(one, 1)))
cluster.disconnect()
const listed = []
for (const node of [0, 1, 2]) {
  const one = new Redis(`redis://${address('redisCluster', node)}`)
  listed.push(...(await one.keys('released:cluster:*')))
  one.disconnect()
}
assert.deepEqual(listed.toSorted(), keys.toSorted())
redis.disconnect()
await cache.close()
