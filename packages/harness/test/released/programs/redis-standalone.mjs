// The settings of the Redis port, as flags of `quorate dev` and of `quorate redis`. The program has a cluster of its own.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { startDev } from '../support/dev.mjs'
import { address } from '../support/ports.mjs'
import { answerOf } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const settings = ['--standalone', '--eviction-policy', '1=allkeys-lru', '--lock-prefixes', 'lock:']
const stop = await startDev('--nodes', '1', '--shards', '2', ...settings)
const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redis')}`)

// Keys of any slots work together, and Quorate's client shares none of them.
await cache.set('next', 'of the client')
await redis.set('next', 'page')
assert.deepEqual(await redis.multi().rename('next', 'live').rpush('log', 'renamed').exec(), [
  [null, 'OK'],
  [null, 1],
])
assert.deepEqual(
  await redis.eval("return { redis.call('GET', KEYS[1]), redis.call('LLEN', 'log') }", 1, 'live'),
  ['page', 1],
)
assert.match(await redis.info(), /^cluster_enabled:0\b/m)
await redis.select(1)
assert.deepEqual(await redis.config('GET', 'maxmemory-policy'), ['maxmemory-policy', 'allkeys-lru'])
await redis.flushall()
assert.equal(await cache.get('next'), 'of the client')

await redis.set('page', 'cached')
const shown = await answerOf(['redis'])
expectShape(shown, { redis: { standalone: true, policies: { 17: 'allkeys-lru' } } })
assert.deepEqual(shown.redis.lockPrefixes, ['lock:'])
expectShape(await answerOf(['status']), [{ redis: { standalone: true, lockPrefixes: ['lock:'] } }])
assert.match(
  await (await fetch(`http://${address('http')}/metrics`)).text(),
  /^quorate_database_evicts\{.*\bdatabase="17".*\} 1$/m,
)
redis.disconnect()

await answerOf(['redis', '--guess-locks', '--dry-run'], 10)
await answerOf(['redis', '--guess-locks', '--eviction-policy', 'volatile-lru', '--yes'])
expectShape(await cache.admin.view(), {
  redis: { standalone: true, lockPrefixes: 'null', policies: { 16: 'volatile-lru', 17: 'volatile-lru' } },
})

await cache.close()
await stop()
