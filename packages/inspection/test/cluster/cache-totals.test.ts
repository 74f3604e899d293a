import type { NodeStatus, ShardStatus } from '@quorate/node'
import { expect, test } from 'vitest'
import { cacheTotals } from '../../src/cluster/cache-totals.ts'
import { nodeStatus, shardStatus } from '../support/reports.ts'

const node = (name: string, role: string, fields: Partial<ShardStatus>): NodeStatus =>
  nodeStatus(name, [{ ...shardStatus(1, role), ...fields }])

test('the dashboard counts keys and evictions once for each shard, and sums hits over all replicas', () => {
  const nodes = [
    node('n1', 'leader', { keys: 5, hits: 2, evictions: 1 }),
    node('n2', 'follower', { keys: 4, hits: 30, evictions: 9 }),
  ]
  expect(cacheTotals(nodes, { groups: [], bytesMax: 0 })).toMatchObject({ keys: 5, hits: 32, evictions: 9 })
})

test('without a leader, the keys are those of a live replica, and not the 0 of a quarantined one', () => {
  const nodes = [node('n1', 'follower', { state: 'condemned', keys: 0 }), node('n2', 'follower', { keys: 4 })]
  expect(cacheTotals(nodes, { groups: [], bytesMax: 0 }).keys).toBe(4)
})

test('the totals leave out internal reads, and apply the corrections of clients', () => {
  const report: NodeStatus = {
    ...node('n1', 'leader', { hits: 50, misses: 7, internalHits: 30, internalMisses: 4 }),
    clients: { connections: 1, reads: 0, writes: 0, falseHits: 5, falseMisses: 1, unseenMisses: 2 },
  }
  expect(cacheTotals([report], { groups: [], bytesMax: 0 })).toMatchObject({ hits: 15, misses: 4 })
})

test('the totals have no negative hits if a node has corrections for the reads of a node that restarted', () => {
  const clients = { connections: 1, reads: 0, writes: 0, falseHits: 9, unseenMisses: 9 }
  const nodes = [{ ...node('n1', 'leader', { hits: 2 }), clients }]
  expect(cacheTotals(nodes, { groups: [], bytesMax: 0 })).toMatchObject({ hits: 0, misses: 9 })
})

test('the dashboard takes the size limit from the node with the newest map', () => {
  const nodes = [5, 7].map((mapEpoch) => ({ ...node('n1', 'leader', {}), mapEpoch, maxBytes: mapEpoch }))
  expect(cacheTotals(nodes, { groups: [], bytesMax: 1 }).maxBytes).toBe(7)
})

test('the databases 16 to 31 count against their own limits only', () => {
  const databases = [{ database: 16, bytes: 300, bytesMax: 500 }]
  const nodes = [{ ...node('n1', 'leader', { bytes: 400, databases }), maxBytes: 1000 }]
  const totals = cacheTotals(nodes, { groups: [], bytesMax: 1000 })
  expect(totals).toMatchObject({ bytes: 100, maxBytes: 1000, databases })
})
