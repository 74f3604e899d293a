// What a client reports about the cluster and about each operation, to listeners and to tracers.
import assert from 'node:assert/strict'
import { channel, tracingChannel } from 'node:diagnostics_channel'
import { connect } from 'quorate'
import { expectShape } from '../support/shape.mjs'

const traces = []
const connections = []
const onStart = (trace) => traces.push(trace)
tracingChannel('quorate:command').subscribe({
  start: onStart,
  end() {},
  asyncStart() {},
  asyncEnd() {},
  error() {},
})
channel('quorate:connect').subscribe((event) => connections.push(event))
for (const name of ['retry', 'topology', 'leader']) channel(`quorate:${name}`).subscribe(() => {})

const seen = []
const cache = await connect(process.env.QUORATE_ENDPOINTS, {
  timeout: 60_000,
  observer: (event) => seen.push(event),
})
const events = []
const off = ['ready', 'topology', 'leader', 'reconnecting', 'error', 'close'].map((type) =>
  cache.on(type, (event) => events.push([type, event])),
)

await cache.set('released:watching', 1, { observer: (event) => seen.push(event) })
await cache.get('released:watching')
await cache.incr('released:watching', 2)
const observed = {
  op: 'string',
  key: 'object',
  outcome: 'string',
  code: 'null',
  group: 'number',
  position: { epoch: 'number', version: 'number', t: 'number' },
  result: 'object',
  attempts: 'number',
}
expectShape(seen, [observed])
assert.ok(
  ['set', 'get', 'incr'].every((op) => seen.some((event) => event.op === op && event.outcome === 'ok')),
)

const [trace] = traces
assert.deepEqual(
  [trace['db.system.name'], trace['db.operation.name'], trace['quorate.outcome']],
  ['quorate', 'set', 'ok'],
)
expectShape(trace, { 'quorate.slot': 'number', 'quorate.shard': 'number', 'quorate.attempts': 'number' })
assert.equal(Buffer.from(trace['quorate.key']).toString(), 'released:watching')
expectShape(connections, [{ type: 'string', address: 'string' }])

// The cluster as a program sees it.
const { shards, ...topology } = cache.topology()
expectShape(topology, {
  clusterId: 'string',
  epoch: 'number',
  nodes: [{ name: 'string', clientAddress: 'string' }],
})
expectShape(shards, [{ shard: 'number', leader: 'string|null', replicas: ['string'], slots: 'number' }])
expectShape(cache.shardMap(), { clusterId: 'string', epoch: 'number', nodes: ['object'], groups: ['object'] })
const health = await cache.health({ timeout: 60_000 })
assert.ok(['ok', 'degraded', 'unavailable'].includes(health.status))
expectShape(health, {
  nodes: [{ name: 'string', clientAddress: 'string', error: 'string|null' }],
  shards: [{ shard: 'number', leader: 'string|null', replicas: 'number', live: 'number' }],
})
expectShape(await cache.status(), [
  { name: 'string', clientAddress: 'string', status: { id: 'string', shards: ['object'] }, error: 'null' },
])

for (const stop of off.slice(0, -1)) stop()
await cache.close()
assert.deepEqual(events.at(-1)?.[0], 'close')
for (const [type, event] of events) if (type !== 'close') expectShape(event, shapeOf(type))

function shapeOf(type) {
  if (type === 'topology') return { epoch: 'number' }
  if (type === 'leader') return { shard: 'number', address: 'string' }
  return { address: 'string' }
}
