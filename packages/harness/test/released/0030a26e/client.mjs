// What the client has gained since 81f21308: a misspelled option warns and does not throw, and nested loads get their values in an outage.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import process from 'node:process'
import { createTestCache } from 'quorate/testing'

const cache = await createTestCache({ timeout: '1m' })
const warned = once(process, 'warning')
await cache.set('user:1', 'Ada', { tag: ['users'] })
const [warning] = await warned
assert.equal(warning.code, 'QUORATE_OPTION_IGNORED')
assert.match(warning.message, /tags/)
assert.equal(await cache.get('user:1'), 'Ada')

cache.on('error', () => {})
await cache.goAway()
const row = (id) => cache.getOrSet(`row:${id}`, () => id)
assert.deepEqual(await cache.getOrSet('page', async () => [await row(1), await row(2)]), [1, 2])

await cache.close()
