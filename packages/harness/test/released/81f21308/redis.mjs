// What Redis clients can rely on since c4ab187b: `INFO cluster` in other databases, a second `WATCH` of a missing key, and the parameters
// of a URL in `quorate copy`.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { answerOf } from '../507e88b/quorate.mjs'
import { expectShape } from '../507e88b/shape.mjs'
import { address } from '../66dfe779/ports.mjs'

const url = `redis://${address('redis')}`
const redis = new Redis(`${url}/26`)
assert.match(await redis.info('cluster'), /^cluster_enabled:0\r$/m)

await redis.set('claim', 'first')
await redis.watch('claim')
await redis.del('claim')
await redis.unwatch()
await redis.watch('claim')
assert.deepEqual(await redis.multi().set('claim', 'second').exec(), [[null, 'OK']])

expectShape(await answerOf(['copy', `${url}?db=26`, `${url}?db=27`]), {
  copied: 1,
  databases: [{ from: 26, to: 27 }],
})
await redis.select(27)
assert.equal(await redis.get('claim'), 'second')

redis.disconnect()
