// A life of the nodes before that of `../../507e88b/data/write.mjs`, with the same arguments: writes what the release knows since, and
// dies, as by a crash, once all is acknowledged.
//
// New in this release are transactions, expiring counters, slot moves, labels and tokens.
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { createRealRuntime } from '@quorate/runtime'
import { createMemoryNetwork } from '@quorate/transport'
import { moved, plan, since, transaction } from './contents.mjs'

const [, , cluster, directory, when] = process.argv
const real = createRealRuntime({ network: null })
const hub = createMemoryNetwork(real)
const began = real.clock.monotonicMs()
// Half a minute before the other life.
const startedAt = Date.UTC(2026, 0, 1, 0, when === 'early' ? 0 : 1) - 30_000
const clock = { ...real.clock, wallMs: () => startedAt + real.clock.monotonicMs() - began }
const on = (host) => ({ ...real, clock, network: hub.networkFor(host) })

const names = cluster === 'alone' ? ['n1'] : ['n1', 'n2', 'n3']
const nodes = names.map((name) =>
  createNode({
    name,
    dataDirectory: path.join(directory, name),
    listen: `${name}:7400`,
    peerListen: `${name}:7500`,
    bootstrap: names.map((first) => ({ name: first, address: `${first}:7500` })),
    shards: 2,
    ...(cluster === 'alone' ? {} : { maxBytes: 32 * 2 ** 20 }),
    allowAdmin: true,
    runtime: on(name),
  }),
)
await Promise.all(nodes.map((node) => node.start()))
const endpoints = names.map((name) => `${name}:7400`)
const cache = await connect(endpoints, { runtime: on('client'), timeout: 60_000 })
const { admin } = cache

const [, stock, window] = since.filter(({ key }) => key.startsWith(`{${when}}`))
await cache.set(stock.key, 5, { ttl: stock.ttl })
await cache.set(`{${when}}note`, 1)
const { applied } = await cache.transact(transaction(when))
if (!applied) throw new Error('the transaction was not done')
for (let count = 0; count < window.value; count += 1) await cache.incr(window.key, 1, { ttl: window.ttl })

const { to, slots } = moved[when]
await admin.apply({ shards: { do: 'move', to, slots } })
await admin.settled()
if (when === 'early') {
  await admin.label('n1', plan.labels)
  const [{ name, ...grant }] = plan.tokens
  await admin.createToken(name, grant)
} else await admin.pause()
process.kill(process.pid, 'SIGKILL')
