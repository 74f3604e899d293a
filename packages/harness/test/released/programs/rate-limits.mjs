// `limit`, and the entry in which it counts.
import assert from 'node:assert/strict'
import { connect } from 'quorate'

const cache = await connect({ timeout: '1m' })
const HOUR = 3_600_000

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
await cache.set('client:no-limit', { name: 'Ada' })
await assert.rejects(cache.limit('client:no-limit', rule), { code: 'VALUE_INVALID' })
await cache.close()
