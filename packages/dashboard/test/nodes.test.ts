import { expect, test } from 'vitest'
import type { NodeOverview } from '../src/index.ts'
import { chooseNodes, groupNodes, NODES_MAX, stateOf } from '../src/nodes.ts'
import { node } from './fixtures.ts'

const nodes = Array.from({ length: 300 }, (_, index) =>
  node(`n${index + 1}`, {
    readsPerSecond: index,
    state: index === 7 ? 'unreachable' : 'serving',
    isDiskFull: index === 9,
  }),
)
const chosen = (text: string) => chooseNodes(nodes, text).map(({ name }) => name)

test('in a large cluster, the dashboard shows the unhealthy and the busiest nodes, sorted by name', () => {
  expect(chosen('').slice(0, 4)).toEqual(['n8', 'n10', 'n291', 'n292'])
  expect(chosen('')).toHaveLength(NODES_MAX)
})

test('a full node name matches one node, and a part of a name matches several nodes', () => {
  expect([chosen('n1'), chosen('99')]).toEqual([['n1'], ['n99', 'n199', 'n299']])
})

test('nodes are grouped by zone, or else by the machines that they share', () => {
  const titles = (...places: Partial<NodeOverview>[]) =>
    groupNodes(places.map((place) => node('n', place))).map(({ title }) => title)
  expect(titles({ zone: 'b', machine: 'x' }, { zone: 'a' }, {})).toEqual(['zone a', 'zone b', 'zone unknown'])
  expect(titles({ machine: 'x' }, { machine: 'x' }, { machine: 'y' })).toEqual(['machine x', 'machine y'])
  expect([titles({ machine: 'x' }, { machine: 'y' }), titles({}, {})]).toEqual([[''], ['']])
})

test.each<[Partial<NodeOverview>, string]>([
  [{}, 'serving'],
  [{ drain: 'draining' }, 'draining'],
  [{ isDiskShort: true }, 'disk nearly full'],
  [{ drain: 'draining', isDiskFull: true }, 'disk full, draining'],
  [{ drain: 'drained', state: 'unreachable' }, 'unreachable, drained'],
])('a node with %o is shown as %s', (fields, state) => {
  expect(stateOf(node('n1', fields))).toBe(state)
})
