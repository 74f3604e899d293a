// What the client has gained since 66dfe779: the environment, durations, more kinds of values, options of loaders, and rate limits.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, durationMs } from 'quorate'

process.env.QUORATE_TIMEOUT = '60s'
const cache = await connect()
const HOUR = 3_600_000
async function assertTtl(key, ms) {
  const { ttl } = await cache.getEntry(key)
  assert.ok(ttl <= ms && ttl > ms - 600_000, `${key} has ${ttl} ms left`)
}

assert.deepEqual(
  ['250ms', '30s', '10m', '1.5h', '7d', 5].map((duration) => durationMs(duration, 'ttl')),
  [250, 30_000, 600_000, 1.5 * HOUR, 168 * HOUR, 5],
)
await cache.set('client:text', 1, { ttl: '1.5h', timeout: '1m' })
await assertTtl('client:text', 1.5 * HOUR)
await cache.touch('client:text', '3h')
await assertTtl('client:text', 3 * HOUR)
await cache.set('client:fraction', 1, { ttl: HOUR - 0.5 })
await assertTtl('client:fraction', HOUR)

const value = {
  at: new Date(0),
  byId: new Map([[{ id: 1 }, new Set([1n << 60n])]]),
  gap: [undefined],
  zero: -0,
}
await cache.set('client:value', value)
assert.deepEqual(await cache.get('client:value'), value)
await cache.getOrSet('client:loaded', () => value)
assert.deepEqual(await cache.get('client:loaded'), value)

// A loader sets the time to live, and outlives its caller.
const loadFor = (key, ttl) =>
  cache.getOrSet(key, ({ setTtl }) => {
    setTtl(ttl)
    return 'token'
  })
assert.deepEqual([await loadFor('client:token', '2h'), await loadFor('client:spent', 0)], ['token', 'token'])
await assertTtl('client:token', 2 * HOUR)
assert.equal(await cache.get('client:spent'), undefined)
const caller = new AbortController()
let finish
const slow = () => {
  caller.abort()
  return new Promise((resolve) => (finish = resolve))
}
await assert.rejects(cache.getOrSet('client:slow', slow, { keepLoading: '1m', signal: caller.signal }))
finish('late')
assert.equal(await cache.getOrSet('client:slow', () => 'loaded again'), 'late')

const warned = once(process, 'warning')
await cache.set('client:text', 2, { nx: true })
assert.equal((await warned)[0].code, 'QUORATE_OPTION_IGNORED')

const keys = Array.from({ length: 1_500 }, (_, index) => `client:many:${index}`)
await cache.setMany(keys.map((key, index) => [key, index]))
assert.equal((await cache.getMany(keys)).size, keys.length)
await cache.delMany(keys)
assert.equal((await cache.getMany(keys)).size, 0)

// Reads can leave out an entry that another codec wrote.
await cache.set('client:mixed:good', 'text')
await cache.keyspace('client:mixed:', { codec: 'raw' }).set('bad', new Uint8Array([0xd9]))
const skipped = []
const onUnreadable = (error, key) => skipped.push([error.code, key])
const found = await cache.getMany(['client:mixed:good', 'client:mixed:bad'], { onUnreadable })
assert.deepEqual([...found.keys()], ['client:mixed:good'])
for await (const { key } of cache.scan('client:mixed:', { onUnreadable }))
  assert.equal(key, 'client:mixed:good')
for await (const { type } of cache.watch({ prefix: 'client:mixed:' }, { current: true, onUnreadable }))
  if (type === 'current') break
assert.deepEqual(
  skipped,
  Array.from({ length: 3 }, () => ['VALUE_INVALID', 'client:mixed:bad']),
)

const rule = { max: 5, window: '1h' }
assert.deepEqual(await cache.limit('client:limit', rule), { allowed: true, remaining: 4, resetMs: HOUR })
const refused = await cache.limit('client:limit', { ...rule, cost: 5 })
assert.deepEqual([refused.allowed, refused.remaining, refused.resetMs > 0], [false, 4, true])
const calls = await Promise.all(Array.from({ length: 20 }, () => cache.limit('client:limit', rule)))
assert.equal(calls.filter(({ allowed }) => allowed).length, 4)
const { quorateLimit } = await cache.get('client:limit')
assert.equal(
  quorateLimit.reduce((sum, [, cost]) => sum + cost, 0),
  5,
)
assert.equal((await cache.limit('client:limit', { ...rule, max: 8, cost: 0 })).remaining, 3)
await cache.del('client:limit')
assert.equal((await cache.keyspace('client:').limit('limit', rule)).remaining, 4)
await assert.rejects(cache.limit('client:value', rule), { code: 'VALUE_INVALID' })
await cache.close()
