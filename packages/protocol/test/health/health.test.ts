// When a group counts as served, and when a replica does its part.
import { expect, test } from 'vitest'
import {
  areServed,
  assessGroups,
  replicaCheck,
  type ReplicaReadiness,
  type ReplicaStatus,
  unservedGroups,
} from '../../src/index.ts'

const leader = (group: number, change: Partial<ReplicaStatus> = {}): ReplicaStatus => ({
  group,
  state: 'live',
  role: 'leader',
  term: 1,
  servesReads: true,
  ...change,
})
const mapOf = (...groups: number[]): { groups: { group: number }[] } => ({
  groups: groups.map((group) => ({ group })),
})

test('if two replicas claim to lead, the replica with the higher term counts as the leader', () => {
  const [health] = assessGroups([
    { id: 'n1', shards: [leader(1, { term: 4 })] },
    { id: 'n2', shards: [leader(1, { term: 5 })] },
  ])
  expect(health?.leader?.node).toBe('n2')
  expect(health?.replicas.map(({ node }) => node)).toEqual(['n1', 'n2'])
})

test.each([{ servesReads: false }, { state: 'stopped' }, { role: 'follower' }])(
  'a shard whose only replica has %o counts as unserved',
  (change) => {
    const nodes = [{ id: 'n1', shards: [leader(0), leader(1, change)] }]
    expect(unservedGroups(nodes, mapOf())).toEqual([1])
    expect(areServed(nodes, [0, 1])).toBe(false)
    expect(areServed(nodes, [0])).toBe(true)
  },
)

test('shards that a forming cluster does not have yet count as unserved', () => {
  const nodes = [{ id: 'n1', shards: [leader(0), leader(1)] }]
  expect(unservedGroups(nodes, mapOf(0, 1))).toEqual([])
  expect(unservedGroups(nodes, mapOf(0, 10, 1, 2))).toEqual([2, 10])
  expect(unservedGroups([], mapOf())).toEqual([0])
})

test.each<[Partial<ReplicaReadiness>, boolean, string]>([
  [{}, true, 'follower'],
  [{ leader: null }, false, 'no contact with a leader'],
  [{ role: 'leader', servesReads: true }, true, 'leads'],
  [{ role: 'leader' }, false, 'elected, not serving yet'],
  [{ state: 'stopped' }, false, 'stopped'],
  [{ state: 'condemned', reason: 'damaged row' }, false, 'condemned: damaged row'],
])('the readiness check of a replica with %o has ok = %s and the detail "%s"', (change, ok, detail) => {
  const follower = { state: 'live', reason: null, role: 'follower', leader: 'n1', servesReads: false }
  expect(replicaCheck(3, { ...follower, ...change })).toEqual({ name: 'shard 3', ok, detail })
})

test('a replica that is not up yet fails its readiness check', () => {
  expect(replicaCheck(0, undefined)).toEqual({ name: 'meta group', ok: false, detail: 'not up yet' })
})
