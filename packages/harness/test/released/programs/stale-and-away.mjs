// `staleIfError`, the traces of calls, and the events `away` and `back`, with the time and the outages of a test cache.
import assert from 'node:assert/strict'
import { subscribe } from 'node:diagnostics_channel'
import { createTestCache } from 'quorate/testing'
import { expectShape } from '../support/shape.mjs'

const cache = await createTestCache({ timeout: '1m', retryInvalidations: true })
const other = await cache.connect()
const events = { error: [], away: [], back: [] }
for (const [name, seen] of Object.entries(events)) cache.on(name, (event) => seen.push(event))
const traces = []
subscribe('tracing:quorate:call:asyncEnd', (trace) => traces.push(trace))

const options = { ttl: '30s', tags: ['product:1'], awayAfter: '25s', staleIfError: '10m' }
const failure = new Error('the database is down')
const load = (loader) => cache.getOrSet('product:1', loader, options)
const failing = () => Promise.reject(failure)

assert.equal(await load(() => 'first'), 'first')
assert.equal(await load(failing), 'first')
await cache.advanceTime('1m')
assert.equal(await load(failing), 'first')
assert.equal(events.error.length, 1)
assert.equal(await load(() => 'second'), 'second')
await cache.advanceTime('11m')
await assert.rejects(load(failing), failure)

assert.deepEqual(
  traces.map((trace) => trace['quorate.outcome']),
  ['loaded', 'hit', 'stale', 'loaded', 'threw'],
)
expectShape(traces, [{ 'db.system.name': 'quorate', 'db.operation.name': 'getOrSet' }])
assert.equal(Buffer.from(traces[0]['quorate.key']).toString(), 'product:1')
assert.equal(traces.at(-1)['error.type'], 'Error')
await cache.lock('report', () => {})
expectShape(traces.at(-1), {
  'db.operation.name': 'lock',
  'quorate.outcome': 'ok',
  'quorate.wait_ms': 'number',
})

await cache.set('user:1', 'Ada', { tags: ['users'] })
await cache.goAway()
assert.equal(await load(() => 'third'), 'third')
assert.equal(traces.at(-1)['quorate.outcome'], 'not-stored')
await assert.rejects(cache.invalidate('users'), { code: 'CANNOT_CONNECT' })
assert.deepEqual([events.away.length, events.back.length], [1, 0])
// Nested loads get their values too.
const row = (id) => cache.getOrSet(`row:${id}`, () => id)
assert.deepEqual(await cache.getOrSet('page', async () => [await row(1), await row(2)]), [1, 2])

await cache.comeBack()
assert.equal(await other.get('user:1'), undefined)
assert.deepEqual([events.away.length, events.back.length], [1, 1])
expectShape(events, {
  away: [{ error: { code: 'string', message: 'string' } }],
  back: [{ awayMs: 'number' }],
})

// After its ttl, only a `getOrSet` with a stale window gets a value.
const report = (text) => cache.getOrSet('report', () => text, { ttl: '1m', staleWhileRevalidate: '10m' })
await report('old')
assert.ok((await cache.getEntry('report')).ttl <= 60_000)
await cache.advanceTime('2m')
assert.deepEqual([await cache.get('report'), await report('new')], [undefined, 'old'])
await cache.settled()
assert.equal(await cache.get('report'), 'new')

await cache.close()
