// The fields of `quorate status`.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'
import { quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

/** Of a replica. */
const replica = {
  group: 'number',
  incarnation: 'number',
  state: 'string',
  reason: 'string|null',
  role: 'string',
  term: 'number',
  durableTerm: 'number',
  voters: ['string'],
  learners: 'object',
  leader: 'string|null',
  servesReads: 'boolean',
}
const progress = {
  firstIndex: 'number',
  lastIndex: 'number',
  durableIndex: 'number',
  commitIndex: 'number',
  appliedIndex: 'number',
  checkpointIndex: 'number',
  lag: 'number',
  snapshotsInstalled: 'number',
  stateHash: 'string',
}
const content = {
  slots: 'number',
  keys: 'number',
  bytes: 'number',
  pinnedBytes: 'number',
  bytesMax: 'number',
  hits: 'number',
  misses: 'number',
  evictions: 'number',
  expiries: 'number',
  internalHits: 'number',
  internalMisses: 'number',
  queueEvictions: 'number',
}

const durations = { sumMs: 'number', counts: ['number'] }
const node = {
  id: 'string',
  state: 'string',
  clientAddress: 'string',
  peerAddress: 'string',
  httpAddress: 'string',
  pid: 'number',
  version: 'string',
  dirId: 'string',
  boot: 'number',
  clusterId: 'string',
  mapEpoch: 'number',
  features: 'number',
  level: { cluster: 'number', supported: 'number' },
  maxBytes: 2 ** 28,
  lowOnSpace: 'boolean',
  busyMs: 'number',
  clockAheadMs: 'number|null',
  heldClients: 'object',
  exceededLimits: 'object',
  disk: { freeBytes: 'number', reserveBytes: 'number' },
  log: {
    batches: 'number',
    syncs: 'number',
    bytesWritten: 'number',
    meanWriteMs: 'number|null',
    lifetimeUsed: 'number',
  },
  memory: {
    entryBytesMax: 'number',
    limitBytes: 'number|null',
    usedBytes: 'number|null',
    entryBytes: 'number',
  },
  near: { reads: 'number', grants: 'number', recalls: 'number', holders: 'number', waits: durations },
  clients: {
    connections: 'number',
    reads: 'number',
    writes: 'number',
    durations: { boundsMs: ['number'], read: durations, scan: durations, write: durations },
  },
  ports: [{ port: 'string', connections: 'number', connectionsMax: 'number', dropped: 'number' }],
  nodes: [
    {
      name: 'string',
      dirId: 'string',
      clientAddress: 'string',
      peerAddress: 'string',
      heardMsAgo: 'number|null',
    },
  ],
  shards: [{ ...replica, ...progress, ...content }],
}

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redis')}/4`)
await cache.set('{large}:1', 'x'.repeat(100_000))
await redis.set('status', 1)

// A busy node may miss the moment at which it is asked, and a round trip takes a while to measure.
const isComplete = (statuses) =>
  statuses.every(({ state }) => state === 'serving') &&
  statuses.some(({ nodes }) => nodes.some(({ roundTripMs }) => typeof roundTripMs === 'number'))
const ask = async () => (await quorate(['status', '-o', 'json', '--timeout', '60s'])).json
let statuses = await ask()
for (const deadline = Date.now() + 60_000; !isComplete(statuses); statuses = await ask())
  assert.ok(Date.now() < deadline, 'all nodes serve, and one has measured a round trip')
expectShape(statuses, [node])

const replicas = statuses.flatMap(({ shards }) => shards)
const slots = replicas.flatMap(({ largestSlot }) => largestSlot ?? [])
expectShape(slots, [{ slot: 'number', bytes: 'number' }])
assert.ok(slots.some(({ bytes }) => bytes > 100_000))
expectShape(
  replicas.flatMap(({ databases = [] }) => databases).filter(({ database }) => database === 20),
  [{ bytes: 'number', bytesMax: 2 ** 27 }],
)

await redis.flushdb()
redis.disconnect()
await cache.close()
