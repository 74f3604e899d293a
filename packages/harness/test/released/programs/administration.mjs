// A program that changes a cluster: everything that `cache.admin` offers. The program has a cluster of four nodes.
import assert from 'node:assert/strict'
import { connect, QuorateError } from 'quorate'
import { startDev } from '../support/dev.mjs'
import { expectShape } from '../support/shape.mjs'

const stop = await startDev('--nodes', '4', '--shards', '4')
const cache = await connect({ timeout: '1m' })
const { admin } = cache
const refusal = (code) => (error) =>
  error instanceof QuorateError && error.code === code && error.outcome === 'not-done'

const before = await admin.view()
expectShape(before, {
  basis: 'string',
  decidedBy: 'string',
  copies: 3,
  paused: false,
  movesAtOnce: 'number',
  bytesPerSecond: 'number',
  replaceAfterMs: 'number',
  nodes: [
    {
      name: 'string',
      dirId: 'string',
      state: 'up',
      drained: false,
      labels: 'object',
      replicas: 'number',
      hostsMeta: 'boolean',
    },
  ],
  underWay: 'object',
  next: 'object',
  waits: 'string|null',
})

// Another node leads. One that has not caught up cannot yet.
const leader = async () => (await cache.health()).shards.find(({ shard }) => shard === 1).leader
const { nodes, shards } = cache.topology()
const hosts = shards.find(({ shard }) => shard === 1).replicas
const leaderBefore = await leader()
const next = nodes.find(
  ({ name, clientAddress }) => name !== leaderBefore && hosts.includes(clientAddress),
).name
do await admin.transferLeader(1, next)
while ((await leader()) !== next)
await admin.transferLeader(1)

// The plan shows what would move, and refusals say what may not.
await admin.apply({ paused: true, movesAtOnce: 4 })
const planned = await admin.plan({ drain: ['n4'] })
assert.equal(planned.paused, true)
expectShape(planned.next, [
  { group: 'number', nodes: ['string'], coming: ['string'], going: ['n4'], why: 'drain' },
])
await assert.rejects(admin.apply({ drain: ['n4'] }, { basis: before.basis }), refusal('STALE'))
await admin.apply({ drain: ['n4'] }, { basis: (await admin.view()).basis })
await assert.rejects(admin.removeNode('n4'), refusal('UNSAFE'))
await assert.rejects(admin.drain('n9'), refusal('UNKNOWN_NODE'))
await assert.rejects(admin.transferLeader(99), refusal('UNKNOWN_SHARD'))
await admin.resume()
const views = []
const empty = await admin.settled({ timeout: 60_000, onProgress: (view) => views.push(view) })
assert.ok(views.length > 0)
const { drained, replicas } = empty.nodes.find(({ name }) => name === 'n4')
assert.deepEqual([drained, replicas], [true, 0])
await admin.undrain('n4')

const labelled = await admin.label('n1', { zone: 'a', host: 'h7' })
assert.deepEqual(labelled.nodes.find(({ name }) => name === 'n1').labels, { zone: 'a', host: 'h7' })
await admin.label('n1', { zone: null, host: null })
assert.equal((await admin.setCopies(5)).copies, 5)
assert.equal((await admin.setCopies(3)).copies, 3)
await admin.settled({ signal: AbortSignal.timeout(60_000) })

// Leaders can prefer a label that a node has.
await assert.rejects(admin.apply({ preferLeaders: { region: 'eu' } }), { outcome: 'not-done' })
await admin.label('n1', { region: 'eu' })
await admin.apply({ preferLeaders: { region: 'eu' } })
assert.deepEqual((await admin.view()).preferLeaders, { region: 'eu' })
await admin.apply({ preferLeaders: null })
assert.equal((await admin.view()).preferLeaders, undefined)

assert.equal((await admin.apply({ maxBytes: 0 })).maxBytes, 0)

// Shards and their slots.
const slots = [...Array.from({ length: 20 }).keys()]
const to = cache.shardMap().slots[0] === 1 ? 2 : 1
await admin.apply({ shards: { do: 'move', to, slots }, maxPauseMs: 10_000 })
const moved = await admin.settled({ timeout: 60_000 })
expectShape(moved.slots, {
  shards: [{ shard: 'number', state: 'open', weight: 1, slots: 'number', slotsPlanned: 'number' }],
  underWay: 'object',
  left: 0,
})
await admin.cancel()

// A token is made where nobody asks for one yet.
assert.match(
  await admin.createToken('released', { rights: ['read'], prefixes: ['released:'] }),
  /^[\w-]{40,}$/,
)
expectShape((await admin.view()).tokens, [{ name: 'released', rights: ['read'], prefixes: ['released:'] }])
await admin.revokeToken('released')
await cache.close()
await stop()
