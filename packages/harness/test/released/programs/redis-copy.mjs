// `quorate copy` and its JSON. Both ends are databases of the cluster, so that the program needs no Redis server.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { address } from '../support/ports.mjs'
import { answerOf } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const [from, to] = [`redis://${address('redis', 0)}`, `redis://${address('redis', 1)}`]
const [source, target] = [new Redis(`${from}/6`), new Redis(`${to}/7`)]
await source.set('app:text', 'one', 'EX', 3_600)
await source.rpush('app:list', 'a', 'b')
await source.sadd('app:set', 'a')
await source.hset('app:hash', 'a', 1)
await source.zadd('app:zset', 1.5, 'a')
await source.xadd('app:stream', '1-0', 'job', 'a')
await source.xgroup('CREATE', 'app:stream', 'workers', '0')
await source.xreadgroup('GROUP', 'workers', 'ada', 'STREAMS', 'app:stream', '>')
await source.mset('app:cache:page', 'left out', 'other', 'left out')
const copy = (flags, code) =>
  answerOf(['copy', from, to, '--db', '6:7', '--prefix', 'app:', '--except', 'app:cache:', ...flags], code)

expectShape(await copy(['--check']), {
  copied: 6,
  skipped: 0,
  missingCommands: 'object',
  exceededLimits: 'object',
})
assert.equal(await target.dbsize(), 0)

expectShape(await copy([]), {
  copied: 6,
  bytes: 'number',
  existing: 0,
  skipped: 0,
  identical: 6,
  different: 0,
  onlyInTarget: 0,
  databases: [{ from: 6, to: 7 }],
  warnings: 'object',
  seconds: 'number',
})
assert.equal(await target.dbsize(), 6)
assert.ok((await target.ttl('app:text')) > 3_000)
assert.deepEqual(await target.lrange('app:list', 0, -1), ['a', 'b'])
assert.deepEqual(await target.zrange('app:zset', 0, -1, 'WITHSCORES'), ['a', '1.5'])
assert.deepEqual(await target.xpending('app:stream', 'workers'), [1, '1-0', '1-0', [['ada', '1']]])

// A key that differs fails the run until `--replace` overwrites it. A key that only the target has stays, and is no failure.
await source.hset('app:hash', 'a', 2)
await target.set('app:new', 'stays')
expectShape(await copy([], 1), { copied: 0, existing: 6, different: 1, refusals: [{ key: 'app:hash' }] })
expectShape(
  await answerOf([
    'copy',
    `${from}/6`,
    `${to}/7`,
    '--prefix',
    'app:hash',
    '--prefix',
    'app:new',
    '--replace',
  ]),
  { identical: 1, different: 0 },
)
assert.deepEqual([await target.hget('app:hash', 'a'), await target.get('app:new')], ['2', 'stays'])

// `--mirror` also deletes, and a URL can name its database in two ways.
for (const redis of [source, target]) await redis.flushdb()
await source.mset('app:same', 'same', 'app:changed', 'new', 'app:added', 'new')
await target.mset('app:same', 'same', 'app:changed', 'old', 'app:ended', 'old', 'other', 'stays')
const mirror = (flags, code) =>
  answerOf(['copy', `valkey://${address('redis', 0)}/6`, `${to}?db=7`, '--mirror', ...flags], code)

expectShape(await mirror(['--prefix', 'app:', '--check']), { deleted: 1, onlyInTargetKeys: 'object' })
assert.deepEqual(await target.mget('app:changed', 'app:ended'), ['old', 'old'])

// The source has no selected key, as after a wrong URL.
await mirror(['--prefix', 'other'], 1)
assert.equal(await target.get('other'), 'stays')

expectShape(await mirror(['--prefix', 'app:']), { copied: 2, deleted: 1, different: 0, skipped: 0 })
assert.deepEqual((await target.keys('*')).toSorted(), ['app:added', 'app:changed', 'app:same', 'other'])
assert.equal(await target.get('app:changed'), 'new')

for (const redis of [source, target]) redis.disconnect()
