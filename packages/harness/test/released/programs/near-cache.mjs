// The near cache.
import assert from 'node:assert/strict'
import { connect } from 'quorate'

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
await writer.close()
