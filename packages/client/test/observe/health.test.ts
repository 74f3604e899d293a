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

test.each([
  [{ lastIndex: 9 }, 'ok'],
  [{ lastIndex: 8 }, 'degraded'],
  [{ lastIndex: 20, declining: true }, 'degraded'],
])("if the leader's log begins at 10, a voter with %o makes the cluster %s", (fields, status) => {
  const [leader, follower] = [report('n1', 'a', 'leader'), report('n2', 'b', 'follower')]
  Object.assign(leader.status.shards[0], { voters: ['n1', 'n2'], firstIndex: 10, lastIndex: 20 })
  Object.assign(follower.status.shards[0], { firstIndex: 1, ...fields })
  const topology = { map: { groups: [{ group: 1, replicas: ['a', 'b'] }] } }
  expect(healthOf([leader, follower], topology)).toMatchObject({ status, shards: [{ live: 2 }] })
})
