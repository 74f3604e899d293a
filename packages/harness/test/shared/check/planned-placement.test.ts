// When a healed cluster is as its plan says: each breach is reported, and what cannot be better is none.
import type { NodeStatus } from '@quorate/node'
import type { ClusterView, MoveView } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { placementProblems } from '../../../src/shared/check/planned-placement.ts'

const NODES = ['n1', 'n2', 'n3', 'n4']

/** Returns nodes of which the first of `hosts` leads shard 1; the others hold a live copy, but for those that are quarantined. */
const statuses = (hosts: readonly string[], quarantined: readonly string[] = []): NodeStatus[] =>
  NODES.map((id) => {
    const isLeader = id === hosts[0]
    const state = quarantined.includes(id) ? 'condemned' : 'live'
    const role = isLeader ? 'leader' : 'follower'
    const shard = { group: 1, state, role, servesReads: isLeader, voters: hosts }
    return { id, dirId: `dir-${id}`, shards: hosts.includes(id) ? [shard] : [] } as unknown as NodeStatus
  })

const view = (drained: readonly string[], change: Partial<ClusterView> = {}): ClusterView =>
  ({
    copies: 3,
    nodes: NODES.map((name) => ({ name, dirId: `dir-${name}`, drained: drained.includes(name) })),
    underWay: [],
    next: [],
    ...change,
  }) as unknown as ClusterView

const move = { group: 1, nodes: ['n2'], why: 'balance' } as unknown as MoveView

it.each<[string, readonly string[], ClusterView, NodeStatus[], readonly string[]]>([
  ['all copies exist', [], view([]), statuses(['n1', 'n2', 'n3']), []],
  ['a change is open', ['is in progress'], view([], { underWay: [move] }), statuses(['n1', 'n2', 'n3']), []],
  ['a move is planned', ['is pending'], view([], { next: [move] }), statuses(['n1', 'n2', 'n3']), []],
  ['one copy is missing', ['has 2 copies'], view([]), statuses(['n1', 'n2']), []],
  ['one copy is damaged', ['has 2 copies'], view([]), statuses(['n1', 'n2', 'n3'], ['n3']), []],
  ['there is one copy too many', ['4 copies instead of 3'], view([]), statuses(NODES), []],
  ['five copies are wanted on four nodes', [], view([], { copies: 5 }), statuses(['n1', 'n2', 'n3']), []],
  ['a drained node is not empty', ['still on n3'], view(['n3']), statuses(['n1', 'n2', 'n3']), []],
  ['no other node can take a drained copy', [], view(['n3', 'n4']), statuses(['n1', 'n2', 'n3']), []],
  ['the only other node is broken', [], view(['n3']), statuses(['n1', 'n2', 'n3']), ['n4']],
  ['a copy is on a broken node', [], view([]), statuses(['n1', 'n2', 'n4'], ['n4']), ['n3', 'n4']],
])('when %s, the placement problems are %j', (_, expected, plan, found, broken) => {
  const problems = placementProblems(plan, found, new Set(broken))
  expect(problems).toEqual(expected.map((part) => expect.stringContaining(part)))
})
