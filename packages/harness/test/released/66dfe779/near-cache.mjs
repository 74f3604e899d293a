// The near cache, and the other options that the client has gained since 02fa112.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { freePorts } from '../507e88b/quorate.mjs'

const open = (options) => connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000, ...options })
const writer = await open({ lazy: true, bytes: 'buffer' })
const reader = await open({ nearCacheBytes: 2 ** 20, consistency: 'lease' })
const prefix = 'released:near:'

// Readers share a frozen object, which shows that it came from memory. They never get an old one.
const flags = reader.keyspace(prefix, { consistency: 'lease', frozen: true })
await writer.set(`${prefix}checkout`, { round: 0 })
const deadline = Date.now() + 60_000
while ((await flags.get('checkout')) !== (await flags.get('checkout'))) assert.ok(Date.now() < deadline)
assert.ok(Object.isFrozen(await flags.get('checkout')))
const far = reader.keyspace(prefix, { near: false })
for (let round = 1; round <= 5; round += 1) {
  await writer.set(`${prefix}checkout`, { round })
  assert.deepEqual([await flags.get('checkout'), await far.get('checkout')], [{ round }, { round }])
}
assert.equal(await reader.get(`${prefix}missing`), undefined)
await writer.set(`${prefix}missing`, new Uint8Array([1]))
assert.deepEqual(await reader.get(`${prefix}missing`), new Uint8Array([1]))
assert.ok(Buffer.isBuffer(await writer.get(`${prefix}missing`)))
assert.ok(Buffer.isBuffer(await reader.keyspace(prefix, { bytes: 'buffer' }).get('missing')))
const loading = { ttl: 60_000, consistency: 'lease', whenAway: 'fail' }
assert.equal(await reader.getOrSet(`${prefix}loaded`, () => 'loaded', loading), 'loaded')
await reader.close()

// Updates of one key queue up, and keep its time to live.
await writer.set(`${prefix}count`, 0, { ttl: 600_000 })
await Promise.all(Array.from({ length: 20 }, () => writer.update(`${prefix}count`, (count) => count + 1)))
const { value, ttl } = await writer.getEntry(`${prefix}count`)
assert.ok(value === 20 && ttl <= 600_000)

// Operations in flight may finish before the client closes.
const last = writer.set(`${prefix}last`, Object.assign(Object.create(null), { a: 1 }))
await writer.close({ timeout: 60_000 })
assert.ok((await last).version > 0)

// A program starts and loads while its cluster is down.
const [unused] = await freePorts(0)
const alone = await connect(`127.0.0.1:${unused}`, { lazy: true, timeout: 300 })
assert.equal(await alone.getOrSet('report', () => 'loaded', { timeout: 1_500 }), 'loaded')
await assert.rejects(alone.getOrSet('report', assert.fail, { whenAway: 'fail' }), { outcome: 'not-done' })
await alone.close()
