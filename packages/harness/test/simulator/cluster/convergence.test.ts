// When a healed cluster counts as whole: replicas may be missing only because of the damaged machine of the run.
import type { NodeStatus } from '@quorate/node'
import { expect, it } from 'vitest'
import { groupsThatDiffer } from '../../../src/simulator/cluster/convergence.ts'

/** Returns what the members of group 0 report. The first of `hosts` leads. */
function statuses(voters: readonly string[], hosts: readonly string[], behind: string = ''): NodeStatus[] {
  const away = ['n1', 'n2', 'n3', 'n4', 'n5'].filter((name) => !hosts.includes(name))
  const others = away.map((id) => ({ id, shards: [] }) as unknown as NodeStatus)
  const members = hosts.map((id, at) => {
    const shard = {
      group: 0,
      state: 'live',
      role: at === 0 ? 'leader' : 'follower',
      servesReads: at === 0,
      voters,
      learners: [],
      appliedIndex: id === behind ? 8 : 9,
    }
    return { id, shards: [shard] } as unknown as NodeStatus
  })
  return [...members, ...others]
}

const isWhole = (found: readonly NodeStatus[], damagedMachine?: string): boolean => {
  const damaged = new Set(damagedMachine === undefined ? [] : [damagedMachine])
  return groupsThatDiffer(found, [0], { damaged, broken: damaged }).length === 0
}

it.each<[string, boolean, NodeStatus[], string | undefined]>([
  ['all replicas are up to date', true, statuses(['n1', 'n2', 'n3'], ['n1', 'n2', 'n3']), undefined],
  ['one replica is behind', false, statuses(['n1', 'n2', 'n3'], ['n1', 'n2', 'n3'], 'n3'), undefined],
  ['one replica is down', false, statuses(['n1', 'n2', 'n3'], ['n2', 'n3']), undefined],
  ['one replica is damaged', true, statuses(['n1', 'n2', 'n3'], ['n2', 'n3']), 'n1'],
  [
    'one replica is damaged and another is down',
    false,
    statuses(['n1', 'n2', 'n3', 'n4', 'n5'], ['n2', 'n3', 'n4']),
    'n1',
  ],
  ['one replica was wiped', true, statuses(['was-1', 'n2', 'n3'], ['n2', 'n3']), 'n1'],
  // Seed 1600 found this case.
  [
    'a node was wiped and then damaged',
    true,
    statuses(['was-1', 'n2', 'n3', 'n4', 'n1'], ['n3', 'n2', 'n4']),
    'n1',
  ],
  ['the wiped and the damaged replica were a majority', false, statuses(['was-1', 'n2', 'n1'], ['n2']), 'n1'],
])('when %s, the group counts as converged: %s', (_, whole, found, damaged) => {
  expect(isWhole(found, damaged)).toBe(whole)
})
