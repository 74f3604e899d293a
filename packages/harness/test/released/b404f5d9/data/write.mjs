// A start of the nodes between those of `../../fe3f977b/data/write.mjs` and `../../507e88b/data/write.mjs`, with the same arguments. It
// writes what is new in this release, and dies, as in a crash, once all is acknowledged.
//
// Besides the data of `features.mjs`, it writes the settings of the Redis port.
import assert from 'node:assert/strict'
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { openRedisServer, redisCodec } from '@quorate/redis'
import { createRealRuntime } from '@quorate/runtime'
import { createMemoryNetwork } from '@quorate/transport'
import { Redis } from 'ioredis'
import { settings, writeAll } from './features.mjs'

const [, , cluster, directory, when] = process.argv
const real = createRealRuntime({ network: null })
const hub = createMemoryNetwork(real)
const began = real.clock.monotonicMs()
const startedAt = Date.UTC(2026, 0, 1, 0, when === 'early' ? 0 : 1) - 4_000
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
// This port does not follow the cluster's settings, so its database 0 stays that of Quorate's client.
const server = await openRedisServer({
  host: '127.0.0.1',
  port: 0,
  connect: () => open({ codec: redisCodec }),
  openMessages: (token, listener) => nodes[0].openMessages(token, listener),
  openShare: (address, resume) => nodes[0].openShare(address, resume),
  ownAddress: 'n1:7400',
  endpointOf: () => null,
  failed: assert.ifError,
})
const cache = await open()
await cache.admin.apply({ redis: settings[when] })
await writeAll(when, { cache, redis: new Redis(`redis://${server.address}`) })
process.kill(process.pid, 'SIGKILL')
