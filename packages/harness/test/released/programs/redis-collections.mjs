// Hashes, sets, sorted sets, lists and streams at the Redis port, and how Quorate's own client sees them.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { createClient } from 'redis'
import { address } from '../support/ports.mjs'

/** Each command with its reply. A reply that is a `Set` may come in any order. */
const steps = [
  ['HSET h a 1 b 2', 2],
  ['HMSET h c 3', 'OK'],
  ['HSETNX h a 9', 0],
  ['HINCRBY h a 4', 5],
  ['HINCRBYFLOAT h b 0.5', '2.5'],
  ['HGET h a', '5'],
  ['HMGET h b x', ['2.5', null]],
  ['HSTRLEN h b', 3],
  ['HEXISTS h c', 1],
  ['HKEYS h', new Set(['a', 'b', 'c'])],
  ['HDEL h b c x', 2],
  ['HLEN h', 1],
  ['HVALS h', ['5']],
  ['HGETALL h', ['a', '5']],
  ['HRANDFIELD h', 'a'],
  ['HSCAN h 0', ['0', ['a', '5']]],

  ['SADD s a b c', 3],
  ['SADD t b c d', 3],
  ['SISMEMBER s a', 1],
  ['SMISMEMBER s a d', [1, 0]],
  ['SDIFF s t', ['a']],
  ['SINTER s t', new Set(['b', 'c'])],
  ['SUNION s t', new Set(['a', 'b', 'c', 'd'])],
  ['SINTERCARD 2 s t', 2],
  ['SUNIONSTORE u s t', 4],
  ['SINTERSTORE u s t', 2],
  ['SDIFFSTORE u s t', 1],
  ['SRANDMEMBER u', 'a'],
  ['SSCAN u 0', ['0', ['a']]],
  ['SPOP u', 'a'],
  ['SMOVE s t a', 1],
  ['SREM s b', 1],
  ['SCARD t', 4],
  ['SMEMBERS s', ['c']],

  ['ZADD z 1 a 2 b 3 c 4 d', 4],
  ['ZADD z GT CH 0 a 5 d', 1],
  ['ZINCRBY z 0.5 a', '1.5'],
  ['ZSCORE z d', '5'],
  ['ZMSCORE z b x', ['2', null]],
  ['ZCARD z', 4],
  ['ZCOUNT z (2 +inf', 2],
  ['ZRANK z b', 1],
  ['ZREVRANK z b', 2],
  ['ZRANGE z 0 1 WITHSCORES', ['a', '1.5', 'b', '2']],
  ['ZREVRANGE z 0 0', ['d']],
  ['ZRANGEBYSCORE z 2 +inf LIMIT 1 1', ['c']],
  ['ZREVRANGEBYSCORE z 3 2', ['c', 'b']],
  ['ZRANGESTORE y z 0 1', 2],
  ['ZDIFF 2 z y', ['c', 'd']],
  ['ZINTER 2 z y WITHSCORES', ['a', '3', 'b', '4']],
  ['ZUNION 2 z y AGGREGATE MAX', ['a', 'b', 'c', 'd']],
  ['ZINTERCARD 2 z y', 2],
  ['ZDIFFSTORE w 2 z y', 2],
  ['ZINTERSTORE w 2 z y', 2],
  ['ZUNIONSTORE w 2 z y WEIGHTS 0 0', 4],
  ['ZLEXCOUNT w [b +', 3],
  ['ZRANGEBYLEX w - (c', ['a', 'b']],
  ['ZREVRANGEBYLEX w + [c', ['d', 'c']],
  ['ZREMRANGEBYLEX w [a [a', 1],
  ['ZREMRANGEBYRANK w 0 1', 2],
  ['ZRANDMEMBER w', 'd'],
  ['ZSCAN w 0', ['0', ['d', '0']]],
  ['ZREMRANGEBYSCORE w -inf 0', 1],
  ['ZREM y a', 1],
  ['ZMPOP 1 y MIN', ['y', [['b', '2']]]],
  ['ZPOPMIN z', ['a', '1.5']],
  ['ZPOPMAX z', ['d', '5']],
  ['BZPOPMAX z 1', ['z', 'c', '3']],
  ['BZMPOP 1 1 z MIN', ['z', [['b', '2']]]],

  ['RPUSH l c d e f g', 5],
  ['LPUSH l a', 6],
  ['LPUSHX m a', 0],
  ['RPUSHX l h', 7],
  ['LINSERT l AFTER a x', 8],
  ['LSET l 1 b', 'OK'],
  ['LINDEX l 1', 'b'],
  ['LPOS l c', 2],
  ['LREM l 0 d', 1],
  ['LTRIM l 0 -2', 'OK'],
  ['LRANGE l 0 -1', ['a', 'b', 'c', 'e', 'f', 'g']],
  ['RPOPLPUSH l m', 'g'],
  ['BRPOPLPUSH l m 1', 'f'],
  ['LMOVE l m LEFT RIGHT', 'a'],
  ['BLMOVE l m LEFT RIGHT 1', 'b'],
  ['LLEN m', 4],
  ['LPOP m', 'f'],
  ['RPOP m', 'b'],
  ['BLPOP none m 1', ['m', 'g']],
  ['LMPOP 1 m LEFT', ['m', ['a']]],
  ['BLMPOP 1 1 l RIGHT', ['l', ['e']]],
  ['BLPOP m 0.01', null],

  ['XADD x 1-1 n 1', '1-1'],
  ['XADD x 1-* n 2', '1-2'],
  ['XADD x MAXLEN 3 2-0 n 3', '2-0'],
  ['XRANGE x - + COUNT 1', [['1-1', ['n', '1']]]],
  ['XREVRANGE x + - COUNT 1', [['2-0', ['n', '3']]]],
  ['XREAD STREAMS x 1-2', [['x', [['2-0', ['n', '3']]]]]],
  ['XDEL x 1-2', 1],
  ['XTRIM x MINID 2', 1],
  ['XSETID x 9-0', 'OK'],
  ['XLEN x', 1],

  ['RPUSH ids 3 1 2', 3],
  ['MSET weight:1 30 weight:2 10 weight:3 20', 'OK'],
  ['HSET user:1 name Ada', 1],
  ['HSET user:2 name Grace', 1],
  ['HSET user:3 name Edsger', 1],
  ['SORT ids DESC LIMIT 0 2', ['3', '2']],
  ['SORT_RO ids BY weight:* GET user:*->name', ['Grace', 'Edsger', 'Ada']],
  ['SORT ids BY weight:* GET user:*->name STORE names', 3],
  ['SORT names ALPHA', ['Ada', 'Edsger', 'Grace']],
  ['DEL ids names weight:1 weight:2 weight:3 user:1 user:2 user:3', 8],

  ['COPY h copy', 1],
  ['RENAME copy renamed', 'OK'],
  ['EXPIRE renamed 3600', 1],
  ['TYPE renamed', 'hash'],
  ['KEYS *', new Set(['h', 's', 't', 'l', 'x', 'renamed'])],
  ['DBSIZE', 6],
  ['FLUSHDB', 'OK'],
  ['DBSIZE', 0],
]

const [redis, waiting] = [0, 1].map((node) => new Redis(`redis://${address('redis', node)}/1`))
for (const [command, reply] of steps) {
  const answer = await redis.call(...command.split(' '))
  assert.deepEqual(reply instanceof Set ? new Set(answer) : answer, reply, command)
}

// A write at one node wakes a client that blocks at another.
for (const [blocking, write, reply] of [
  ['BRPOP jobs 0', 'LPUSH jobs one', ['jobs', 'one']],
  ['BZPOPMIN due 0', 'ZADD due 1 two', ['due', 'two', '1']],
  ['XREAD BLOCK 0 STREAMS log 0', 'XADD log 1-1 n 3', [['log', [['1-1', ['n', '3']]]]]],
]) {
  const [answer] = await Promise.all([waiting.call(...blocking.split(' ')), redis.call(...write.split(' '))])
  assert.deepEqual(answer, reply, blocking)
}
assert.deepEqual((await redis.xinfo('STREAM', 'log')).slice(0, 2), ['length', 1])
await assert.rejects(redis.lpush('log', 'x'), /WRONGTYPE/)

await Promise.all(Array.from({ length: 1_500 }, (_, at) => redis.xadd('events', `1-${at + 1}`, 'at', at)))
const [[, entries]] = await redis.xread('COUNT', 1_400, 'STREAMS', 'events', 0)
assert.equal(entries.length, 1_400)

// A collection with pages, in a transaction and with RESP3, in the database that the cluster port shares with Quorate's client.
const fields = Object.fromEntries(Array.from({ length: 1_000 }, (_, index) => [`field-${index}`, `${index}`]))
const modern = await createClient({ url: `redis://${address('redisCluster', 2)}`, RESP: 3 }).connect()
const transaction = modern.multi().hSet('{cart}items', fields).zAdd('{cart}rank', { score: 1.5, value: 'a' })
assert.deepEqual(await transaction.exec(), [1_000, 1])
assert.deepEqual({ ...(await modern.hGetAll('{cart}items')) }, fields)
assert.equal(await modern.zScore('{cart}rank', 'a'), 1.5)
await modern.close()

const cache = await connect({ timeout: '1m' })
await assert.rejects(cache.get('{cart}items'), { code: 'WRONG_TYPE' })
const scanned = []
for await (const { value } of cache.scan('{cart}items')) scanned.push(value)
assert.deepEqual(scanned, [{ quorateCollection: 'hash', length: 1_000 }])
await cache.delMany(['{cart}items', '{cart}rank'])
await redis.flushdb()
await cache.close()
redis.disconnect()
waiting.disconnect()
