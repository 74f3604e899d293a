// A start of the nodes between those of `../../02fa112/data/write.mjs` and `../../507e88b/data/write.mjs`, with the same arguments. It
// writes what is new in this release, and dies, as in a crash, once all is acknowledged.
//
// It leaves held locks, watched and near-cached keys, a changed size limit and keys in Redis databases.
import assert from 'node:assert/strict'
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { openRedisDoor, redisCodec } from '@quorate/redis'
import { createRealRuntime } from '@quorate/runtime'
import { createMemoryNetwork } from '@quorate/transport'
import { Redis } from 'ioredis'
import { followed, locks, redis, shardBytesMax } from './contents.mjs'

const [, , cluster, directory, when] = process.argv
const real = createRealRuntime({ network: null })
const hub = createMemoryNetwork(real)
const began = real.clock.monotonicMs()
const startedAt = Date.UTC(2026, 0, 1, 0, when === 'early' ? 0 : 1) - 15_000
const clock = { ...real.clock, wallMs: () => startedAt + real.clock.monotonicMs() - began }
const on = (host) => ({ ...real, clock, network: hub.networkFor(host) })

const names = cluster === 'alone' ? ['n1'] : ['n1', 'n2', 'n3']
const nodes = names.map((name) =>
  createNode({
    name,
    dataDirectory: path.join(directory, name),
    listen: `${name}:7400`,
    peerListen: `${name}:7500`,
    allowAdmin: true,
    runtime: on(name),
  }),
)
await Promise.all(nodes.map((node) => node.start()))
const open = (options) =>
  connect(
    names.map((name) => `${name}:7400`),
    { runtime: on('client'), timeout: 60_000, ...options },
  )
const cache = await open()

if (cluster === 'bounded' && when === 'late') await cache.admin.apply({ maxBytes: 2 * shardBytesMax.bounded })

const { held, released, options } = locks.find((lock) => lock.held.startsWith(when))
await cache.lock(held, options)
await cache.lock(released, options, () => {})

const { key, value } = followed.find((entry) => entry.key.startsWith(when))
const near = await open({ nearCacheBytes: 2 ** 20, consistency: 'lease' })
await cache.set(key, 'first')
const watch = cache.watch({ key })
await watch.ready
while (nodes.every((node) => node.status().near.grants === 0)) await near.get(key)
await cache.set(key, value)
assert.equal((await watch.next()).value.value, value)

const door = await openRedisDoor({
  host: '127.0.0.1',
  port: 0,
  connect: () => open({ codec: redisCodec }),
  openMessages: (token, listener) => nodes[0].openMessages(token, listener),
  openShare: (address) => nodes[0].openShare(address),
  ownAddress: 'n1:7400',
  placeOf: () => null,
  failed: assert.ifError,
})
const client = new Redis(`redis://${door.address}`)
for (const entry of redis.filter((one) => one.when === when)) {
  await client.select(entry.database)
  assert.equal(await client.set(entry.key, entry.value, ...entry.flags), 'OK')
}
process.kill(process.pid, 'SIGKILL')
