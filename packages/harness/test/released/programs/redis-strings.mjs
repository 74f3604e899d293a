// Strings, counters and bitmaps at the Redis ports, and Quorate's own client, which sees the keys of the cluster port.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redis')}`)
const other = redis.duplicate()
const sharing = new Redis(`redis://${address('redisCluster')}`)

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
await other.incr(key('n'))
assert.equal(await redis.multi().set(key('n'), 0).exec(), null)
await assert.rejects(redis.geoadd(key('list'), 0, 0, 'a'), /unknown command/)

// The same keys for both kinds of clients.
await sharing.set(key('a'), 'one')
await sharing.incrby(key('n'), 7)
assert.equal(await cache.get(key('n')), 7)
assert.equal(await cache.get(key('a')), 'one')
await sharing.watch(key('n'))
await cache.incr(key('n'))
assert.equal(await sharing.multi().set(key('n'), 0).exec(), null)
await sharing.set(key('b'), Buffer.from([255, 0]))
assert.deepEqual(await cache.get(key('b')), new Uint8Array([255, 0]))
await cache.set(key('b'), { a: 1 })
assert.equal(await sharing.get(key('b')), '{"a":1}')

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
  ['OK', 'SELECT', 10],
  ['OK', 'SET', key('b'), 'in database 10'],
  [key('b'), 'RANDOMKEY'],
  ['OK', 'FLUSHDB'],
  [0, 'DBSIZE'],
  ['OK', 'SELECT', 0],
  ['jello', 'GET', key('b')],
])
  assert.deepEqual(await redis.call(...command), reply, command.join(' '))

// A key that has gone can be watched again.
await redis.set('claim', 'first')
await redis.watch('claim')
await redis.del('claim')
await redis.unwatch()
await redis.watch('claim')
assert.deepEqual(await redis.multi().set('claim', 'second').exec(), [[null, 'OK']])

const exact = new Redis(`redis://${address('redis')}/8`, { stringNumbers: true })
await exact.set('id', '9007199254740992')
assert.equal(await exact.incr('id'), '9007199254740993')
assert.equal(await exact.incrby('id', '9214364837600034814'), '9223372036854775807')
await assert.rejects(exact.incr('id'), /overflow/)
assert.equal(await exact.decr('id'), '9223372036854775806')

// The bitmap has 2 MB.
const last = 16_000_000
assert.equal(await exact.setbit('seen', last, 1), '0')
assert.deepEqual(await exact.bitfield('seen', 'INCRBY', 'u8', '#1', 255, 'GET', 'u1', last), ['255', '1'])
assert.equal(await exact.setrange('seen', 1_500_000, 'a'), '2000001')
assert.equal(await exact.append('seen', 'a'), '2000002')
assert.deepEqual([await exact.bitcount('seen'), await exact.getrange('seen', -1, -1)], ['15', 'a'])

await exact.flushdb()
for (const client of [redis, other, sharing, exact]) client.disconnect()
await cache.close()
