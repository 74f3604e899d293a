// `quorate/unstorage`.
import assert from 'node:assert/strict'
import { connect } from 'quorate'
import { quorateDriver } from 'quorate/unstorage'
import { createStorage } from 'unstorage'

const cache = await connect({ timeout: '1m' })

const storage = createStorage({ driver: quorateDriver(cache, { base: 'released-storage', ttl: 3_600 }) })
await storage.clear()
await storage.setItem('users:ada', { name: 'Ada' })
await storage.setItem('users:bob', 'Bob', { ttl: 60 })
await storage.setItemRaw('bytes', new Uint8Array([1, 2]))
assert.deepEqual(await storage.getItem('users:ada'), { name: 'Ada' })
assert.deepEqual(new Uint8Array(await storage.getItemRaw('bytes')), new Uint8Array([1, 2]))
assert.deepEqual((await storage.getKeys('users')).toSorted(), ['users:ada', 'users:bob'])
const meta = await storage.getMeta('users:bob')
assert.ok(meta.version > 0 && meta.expires > new Date(0))
assert.ok(meta.ttl > 0 && meta.ttl <= 60)
assert.ok((await storage.getMeta('users:ada')).expires > meta.expires)
await storage.removeItem('users:ada')
assert.deepEqual([await storage.hasItem('users:ada'), await storage.hasItem('users:bob')], [false, true])
assert.equal(await cache.get('released-storage:users:bob'), 'Bob')
await storage.clear()
assert.deepEqual(await storage.getKeys(), [])
await storage.dispose()

await cache.close()
