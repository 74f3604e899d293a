// `CLIENT TRACKING`, as node-redis uses it and with a redirection. The writer is at another node. A read may be stale for a moment, and a
// client may hear of more keys than have changed.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { BasicClientSideCache, createClient } from 'redis'
import { address } from '../support/ports.mjs'

async function until(what, condition) {
  for (const deadline = Date.now() + 60_000; !(await condition()); await sleep(10))
    assert.ok(Date.now() < deadline, what)
}

const url = `redis://${address('redis', 0)}`
const writer = new Redis(`redis://${address('redis', 1)}`)

const clientSideCache = new BasicClientSideCache()
const reader = await createClient({ url, RESP: 3, clientSideCache }).connect()
for (const value of ['first', 'second', null]) {
  await (value === null ? writer.del('tracked:page') : writer.set('tracked:page', value))
  await until(`the reader sees ${value}`, async () => (await reader.get('tracked:page')) === value)
  const { hitCount } = clientSideCache.stats()
  await until('the reader caches the value', async () => {
    assert.equal(await reader.get('tracked:page'), value)
    return clientSideCache.stats().hitCount > hitCount
  })
}
reader.destroy()

const [listener, tracker] = [new Redis(url, { protocol: 2 }), new Redis(url, { protocol: 2 })]
const id = await listener.client('ID')
const heard = new Set()
// ioredis joins the keys of a message with commas.
listener.on('message', (_, keys) => {
  for (const key of keys.split(',')) heard.add(key)
})
await listener.subscribe('__redis__:invalidate')
assert.equal(await tracker.client('TRACKING', 'ON', 'REDIRECT', id, 'BCAST', 'PREFIX', 'tracked:'), 'OK')
assert.equal(await tracker.client('GETREDIR'), id)
assert.deepEqual(await tracker.client('TRACKINGINFO'), [
  'flags',
  ['on', 'bcast'],
  'redirect',
  id,
  'prefixes',
  ['tracked:'],
])
// After a stall, a null message stands for all keys, so the writes repeat until the listener hears the name.
await until('the listener hears of the hash', async () => {
  await writer.incr('untracked')
  await writer.hincrby('tracked:hash', 'field', 1)
  return heard.has('tracked:hash')
})
assert.equal(heard.has('untracked'), false)
assert.equal(await tracker.client('TRACKING', 'OFF'), 'OK')

await tracker.client('TRACKING', 'ON', 'REDIRECT', id, 'OPTIN', 'NOLOOP')
await until('the listener hears of the key that was opted in', async () => {
  await tracker.pipeline().client('CACHING', 'YES').get('chosen').exec()
  await writer.incr('chosen')
  return heard.has('chosen')
})

for (const redis of [writer, listener, tracker]) redis.disconnect()
