// The health that a client derives from the nodes' reports.
import { expect, test } from 'vitest'
import { healthOf } from '../../src/observe/health.ts'

const report = (name: string, dirId: string, role: string) => ({
  name,
  clientAddress: `${dirId}:7400`,
  error: null,
  status: { dirId, shards: [{ group: 1, term: 2, state: 'live', role, servesReads: role === 'leader' }] },
})

test('a node that also answers for its former data directory counts as one replica', () => {
  const reports = [
    report('was-a', 'b', 'follower'),
    report('n1', 'c', 'leader'),
    report('n2', 'b', 'follower'),
  ]
  const topology = { map: { groups: [{ group: 1, replicas: ['a', 'b', 'c'] }] } }
  expect(healthOf(reports, topology)).toMatchObject({
    status: 'degraded',
    shards: [{ shard: 1, leader: 'n1', replicas: 3, live: 2 }],
  })
})
