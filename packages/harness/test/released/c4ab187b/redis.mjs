// What the Redis port has gained since b404f5d9: SORT, HELP, counters of 64 bits, edits of long strings, and more for scripts and streams.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { address } from '../66dfe779/ports.mjs'

const redis = new Redis(`redis://${address('redis')}/17`, { stringNumbers: true })

await redis.rpush('ids', 3, 1, 2)
await redis.mset('weight:1', 30, 'weight:2', 10, 'weight:3', 20)
for (const [id, name] of ['Ada', 'Grace', 'Edsger'].entries())
  await redis.hset(`user:${id + 1}`, 'name', name)
assert.deepEqual(await redis.sort('ids', 'DESC', 'LIMIT', 0, 2), ['3', '2'])
const byWeight = ['ids', 'BY', 'weight:*', 'GET', 'user:*->name']
assert.deepEqual(await redis.sort_ro(...byWeight), ['Grace', 'Edsger', 'Ada'])
assert.equal(await redis.sort(...byWeight, 'STORE', 'names'), '3')
assert.deepEqual(await redis.sort('names', 'ALPHA'), ['Ada', 'Edsger', 'Grace'])

for (const command of ['CLIENT', 'CONFIG', 'OBJECT', 'SCRIPT', 'XGROUP'])
  assert.match((await redis.call(command, 'HELP'))[0], new RegExp(`^${command} <subcommand>`))
await assert.rejects(redis.call('JSON.GET', 'user:1'), /^ReplyError: ERR .*json/i)

await redis.set('id', '9007199254740992')
assert.equal(await redis.incr('id'), '9007199254740993')
assert.equal(await redis.incrby('id', '9214364837600034814'), '9223372036854775807')
await assert.rejects(redis.incr('id'), /overflow/)
assert.equal(await redis.decr('id'), '9223372036854775806')

// The bitmap has 2 MB.
const last = 16_000_000
assert.equal(await redis.setbit('seen', last, 1), '0')
assert.deepEqual(await redis.bitfield('seen', 'INCRBY', 'u8', '#1', 255, 'GET', 'u1', last), ['255', '1'])
assert.equal(await redis.setrange('seen', 1_500_000, 'a'), '2000001')
assert.equal(await redis.append('seen', 'a'), '2000002')
assert.deepEqual([await redis.bitcount('seen'), await redis.getrange('seen', -1, -1)], ['15', 'a'])

await Promise.all(Array.from({ length: 1_500 }, (_, at) => redis.xadd('events', `1-${at + 1}`, 'at', at)))
const [[, entries]] = await redis.xread('COUNT', 1_400, 'STREAMS', 'events', 0)
assert.equal(entries.length, 1_400)
const neverWaits = "redis.call('WAIT', 0, 0) return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', KEYS[1], '$')"
assert.equal(await redis.eval(neverWaits, 1, 'events'), null)

redis.disconnect()
