// What the client has gained since cbdb6d64: `settled` and `close` wait for a reload, and raw bytes fill their buffer.
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { connect } from 'quorate'

const cache = await connect({ timeout: '1m' })
const options = { ttl: 1, staleWhileRevalidate: '1h' }

/** Stores an old value, and reads it until a read has started a slow reload. */
async function startReload(client, key) {
  let hasStarted = false
  const reload = () => {
    hasStarted = true
    return setTimeout(100, 'new')
  }
  await client.getOrSet(key, () => 'old', options)
  const isReloading = () => hasStarted
  while (!isReloading()) await client.getOrSet(key, reload, { ...options, ttl: '1h' })
}

await startReload(cache, 'settled')
await cache.settled()
assert.equal(await cache.get('settled'), 'new')

const job = await connect({ timeout: '1m' })
await startReload(job, 'closed')
await job.close({ timeout: '1m' })
assert.equal(await cache.get('closed'), 'new')

const vectors = cache.keyspace('vectors:', { codec: 'raw' })
const vector = Float32Array.of(0.5, 1, 2)
await vectors.set('one', new Uint8Array(vector.buffer))
assert.deepEqual(new Float32Array((await vectors.get('one')).buffer), vector)

await cache.close()
