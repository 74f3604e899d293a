import type { NodeStatus, ShardStatus } from '@quorate/node'
import { expect, test } from 'vitest'
import { cacheTotals } from '../../../inspection/src/cluster/cache-totals.ts'
import { activityBetween } from '../../src/dashboard/activity.ts'
import { nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'

const node = (name: string, role: string, fields: Partial<ShardStatus>): NodeStatus =>
  nodeStatus(name, [{ ...shardStatus(1, role), ...fields }])
const between = (before: NodeStatus[], now: NodeStatus[]) =>
  activityBetween({ atMs: 0, nodes: before }, { atMs: 1000, nodes: now })

test('the dashboard counts keys and evictions once for each shard, and sums hits over all replicas', () => {
  const nodes = [
    node('n1', 'leader', { keys: 5, hits: 2, evictions: 1 }),
    node('n2', 'follower', { keys: 4, hits: 30, evictions: 9 }),
  ]
  expect(cacheTotals(nodes, { groups: [], bytesMax: 0 })).toMatchObject({ keys: 5, hits: 32, evictions: 9 })
})

test('a returning node or a follower that catches up causes no spike in the activity figures', () => {
  const before = [
    node('n1', 'leader', { hits: 10, evictions: 500 }),
    node('n2', 'follower', { evictions: 0 }),
  ]
  const now = [
    node('n1', 'leader', { hits: 13, evictions: 502 }),
    node('n2', 'follower', { evictions: 502 }),
    node('n3', 'follower', { hits: 9000 }),
  ]
  expect(between(before, now)).toMatchObject({ hits: 3, evictions: 2, p50Ms: null })
})

test('the activity leaves out internal reads, and applies the corrections that clients sent meanwhile', () => {
  const after = (times: number): NodeStatus => ({
    ...node('n1', 'leader', {
      hits: 50 * times,
      misses: 7 * times,
      internalHits: 30 * times,
      internalMisses: 4 * times,
    }),
    clients: {
      connections: 1,
      reads: 0,
      writes: 0,
      falseHits: 5 * times,
      falseMisses: times,
      unseenMisses: 2 * times,
    },
  })
  expect(between([after(2)], [after(3)])).toMatchObject({ hits: 15, misses: 4 })
})

test('the totals have no negative hits if a node has corrections for the reads of a node that restarted', () => {
  const clients = { connections: 1, reads: 0, writes: 0, falseHits: 9, unseenMisses: 9 }
  const nodes = [{ ...node('n1', 'leader', { hits: 2 }), clients }]
  expect(cacheTotals(nodes, { groups: [], bytesMax: 0 })).toMatchObject({ hits: 0, misses: 9 })
})

test('latency quantiles cover only the requests between two samples', () => {
  const timed = (counts: number[]): NodeStatus => {
    const none = { counts: [0, 0, 0], sumMs: 0 }
    const durations = { boundsMs: [2, 10], read: { counts, sumMs: 0 }, write: none, scan: none }
    return { ...node('n1', 'leader', {}), clients: { connections: 1, reads: 0, writes: 0, durations } }
  }
  expect(between([timed([900, 0, 0])], [timed([925, 50, 25])])).toMatchObject({ p50Ms: 6, p99Ms: 10 })
})

test('the dashboard takes the size limit from the node with the newest map', () => {
  const nodes = [5, 7].map((mapEpoch) => ({ ...node('n1', 'leader', {}), mapEpoch, maxBytes: mapEpoch }))
  expect(cacheTotals(nodes, { groups: [], bytesMax: 1 }).maxBytes).toBe(7)
})

test('the databases 16 to 31 count against their own limits only', () => {
  const databases = [{ database: 16, bytes: 300, bytesMax: 500 }]
  const totals = cacheTotals([node('n1', 'leader', { bytes: 400, databases })], {
    groups: [],
    bytesMax: 1000,
  })
  expect(totals).toMatchObject({ bytes: 100, maxBytes: 1000, databases })
})
