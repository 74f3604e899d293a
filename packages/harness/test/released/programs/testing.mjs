// `quorate/testing`: a cache in memory, whose time a test advances.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { createTestCache } from 'quorate/testing'

const cache = await createTestCache({ timeout: '1m' })
const second = await cache.connect({ consistency: 'lease', nearCacheBytes: 2 ** 20 })
const separate = await createRequire(import.meta.url)('quorate/testing').createTestCache()
let loads = 0
const findUser = () => cache.getOrSet('user:1', () => (loads += 1), { ttl: '1h' })
const rule = { max: 1, window: '1h' }

assert.equal(await findUser(), 1)
assert.deepEqual([await second.get('user:1'), await separate.get('user:1')], [1, undefined])
await cache.limit('logins', rule)
const lock = await cache.lock('import')

await cache.advanceTime('30m')
assert.deepEqual([await findUser(), (await cache.limit('logins', rule)).allowed], [1, false])
await cache.advanceTime(30 * 60_000)
assert.equal(await second.get('user:1'), undefined)
assert.deepEqual([await findUser(), (await cache.limit('logins', rule)).allowed], [2, true])
assert.equal(lock.signal.aborted, false)

await Promise.all([cache.close(), separate.close()])
await assert.rejects(second.get('user:1'), { code: 'CLOSED' })
