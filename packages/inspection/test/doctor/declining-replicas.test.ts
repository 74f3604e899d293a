// What `quorate doctor` and `quorate health` say about a replica that has no space for entries (rule 52).
import { expect, test } from 'vitest'
import { checks } from '../../src/doctor/examine.ts'
import { healthVerdictOf } from '../../../cli/src/operator/cluster-health.ts'
import { infoWith, names, withNode } from '../support/cluster-info.ts'
import { moveView, nodeView } from '../support/fake-admin.ts'
import { nodeStatus, shardStatus } from '../support/reports.ts'

const diskWith = (freeBytes: number) => ({ disk: { freeBytes, reserveBytes: 1e9 } })

/** n2 declines the entries of shard 1, and n4 hosts nothing. */
function declining(view: object, spare: object) {
  const [first, full, third] = withNode(1, { lowOnSpace: true })
  const shards = full.shards.with(1, shardStatus(1, 'follower', { declining: true }))
  return infoWith({
    nodes: [first, { ...full, shards }, third, { ...nodeStatus('n4', []), ...diskWith(9e9), ...spare }],
    view: { nodes: [...names, 'n4'].map((name) => nodeView(name)), ...view },
  })
}

const replacing = (name: string) => [{ ...moveView(1), group: 1, going: [name] }]

test.each([
  ['move to other nodes after', {}, {}],
  ['the repair is under way', { underWay: replacing('n2') }, {}],
  ['would keep twice its reserve', {}, diskWith(1.9e9)],
  ['no node without a copy', { nodes: names.map((name) => nodeView(name)) }, {}],
  ['moves are paused', { paused: true, next: replacing('n2') }, {}],
  ['--replace-after is 0', { replaceAfterMs: 0 }, {}],
  ['until all nodes are upgraded', {}, { version: '0.7.0' }],
])('doctor says of a declining replica: %s', (words, view, spare) => {
  expect(checks['replicas are sound'](declining(view, spare))).toMatchObject([
    { node: 'n2', means: expect.stringContaining(words) },
  ])
})

test('health names a declining replica before it is far behind', () => {
  const { map, nodes } = declining({}, {})
  const detail = 'led by n1; no space for entries at n2'
  expect(healthVerdictOf(map, nodes).checks).toContainEqual({ name: 'shard 1', ok: false, detail })
})

test('doctor does not say that a repair is under way while it needs a full node', () => {
  const nodes = [nodeView('n1', { state: 'lost' }), nodeView('n2'), nodeView('n3'), nodeView('n4')]
  const info = declining({ nodes, underWay: replacing('n1') }, {})
  expect(checks['nodes are heard']({ ...info, nodes: info.nodes.slice(1) })).toMatchObject([
    {
      means: expect.stringContaining('needs n2'),
      do: expect.stringContaining('free space on the disk of n2'),
    },
  ])
})

test('doctor does not advise waiting for a copy in another zone whose node has no space for it', () => {
  const nodes = ['a', 'a', 'b', 'c'].map((zone, at) => nodeView(`n${at + 1}`, { labels: { zone } }))
  const info = declining({ nodes }, diskWith(1.9e9))
  const map = { ...info.map, groups: info.map.groups.slice(1) }
  expect(checks['copies are spread']({ ...info, map })[0].do).toMatch(/^free space on the disk of n4/)
})
