// A node inside of a program: what `createNode` takes and gives.
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect } from 'quorate'
import { createNode, MembershipRefusedError } from 'quorate/node'
import { freePorts } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

// CommonJS gets the same modules.
const require = createRequire(import.meta.url)
assert.deepEqual([require('quorate').connect, require('quorate/node').createNode], [connect, createNode])

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const codes = []
const removed = []

// Alone, with as little as possible.
const options = { name: 'n1', dataDirectory: path.join(directory, 'alone'), maxBytes: 64 * 2 ** 20 }
const node = createNode({
  ...options,
  log: ({ code }) => codes.push(code),
  removed: (group, removals) => removed.push([group, removals]),
})
assert.equal(node.measures(), null)
assert.deepEqual(
  node.readiness().map(({ name, ok }) => [name, ok]),
  [['running', false]],
)
await node.start()
const cache = await connect(node.endpoint, { timeout: 60_000 })
await cache.set('kept', { text: 'hello' })
await cache.set('brief', 1, { ttl: 1 })
while (removed.length === 0) await cache.get('brief')
assert.match(node.clientAddress, /^127\.0\.0\.1:\d+$/)
assert.match(node.peerAddress, /^127\.0\.0\.1:\d+$/)
assert.ok(codes.includes('cluster_formed'))

const status = node.status()
assert.deepEqual(
  [status.id, status.state, status.pid, status.lowOnSpace],
  ['n1', 'serving', process.pid, false],
)
assert.deepEqual(
  status.shards.map(({ group }) => group),
  [0, 1, 2, 3, 4, 5],
)
expectShape(node.measures(), {
  mapEpoch: 'number',
  lowOnSpace: 'boolean',
  log: {
    batches: 'number',
    syncs: 'number',
    bytesWritten: 'number',
    segments: 'number',
    busyMs: 'number',
    durations: 'object',
  },
  clients: { connections: 'number', requests: ['object'], operations: { read: 'number', write: 'number' } },
  overlayBytes: 'number',
  peers: 'object',
  shards: [
    { group: 'number', role: 'string', leaderKnown: 'boolean', servesReads: 'boolean', keys: 'number' },
  ],
})
expectShape(node.readiness(), [{ name: 'string', ok: 'boolean', detail: 'string' }])
for (const name of ['running', 'storage', 'cluster', 'map', 'meta group', 'shard 1'])
  assert.ok(node.readiness().some((check) => check.name === name))

// Nobody else is there to lead, and a refusal has a code.
assert.equal(node.transferLeadership(1), false)
for (const refused of [node.changeMembership(1, ['n2']), node.removeNode('n2')])
  await assert.rejects(
    refused,
    (error) => error instanceof MembershipRefusedError && error.code === 'UNKNOWN_NODE',
  )
await assert.rejects(node.cancelMembershipChange(1, 1), MembershipRefusedError)

const [recording] = await node.record(1)
assert.ok(existsSync(recording))
await cache.close()
await node.stop()
await node.stop()

// A restart, with given addresses.
const [listen, peerListen] = (await freePorts(0, 1)).map((free) => `127.0.0.1:${free}`)
const again = createNode({ ...options, listen, peerListen })
await again.start()
assert.deepEqual([again.clientAddress, again.peerAddress], [listen, peerListen])
void again.halted.then((reason) => assert.fail(reason))
const reader = await connect(again.endpoint, { timeout: 60_000 })
assert.deepEqual(await reader.get('kept'), { text: 'hello' })
await reader.close()
await again.stop()

// Two that form a cluster, and one that joins it.
const [port, another] = await freePorts(0, 1)
const bootstrap = [
  { name: 'a', address: `127.0.0.1:${port}` },
  { name: 'b', address: `127.0.0.1:${another}` },
]
const [first, second] = bootstrap.map(({ name, address }) =>
  createNode({ name, dataDirectory: path.join(directory, name), peerListen: address, bootstrap, shards: 1 }),
)
await Promise.all([first.start(), second.start()])
const joined = createNode({
  name: 'c',
  dataDirectory: path.join(directory, 'c'),
  join: bootstrap.map(({ address }) => address),
})
await joined.start()
const both = await connect([first.clientAddress, second.clientAddress], { timeout: 60_000 })
assert.equal(await both.incr('count'), 1)
while (joined.status().state !== 'serving') await both.get('count')
assert.equal(joined.status().clusterId, second.status().clusterId)
assert.deepEqual(
  second.status().shards.map(({ group }) => group),
  [0, 1],
)
await both.close()
await Promise.all([first, second, joined].map((one) => one.stop()))
rmSync(directory, { recursive: true })
