// `quorate doctor` names a leader that is far from its majority, and its advice leads to a near one.
import type { ClusterView, NodeView } from '@quorate/client'
import type { Labels } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { listNodes, summariseShards } from '../../src/cluster/cluster-status.ts'
import { runChecks } from '../../src/doctor/examine.ts'
import type { ClusterInfo, Finding } from '../../src/doctor/finding.ts'
import { locationsOf } from '../../../server/src/dashboard/placement.ts'
import { FakeAdmin, nodeView } from '../support/fake-admin.ts'
import { answered, nodeStatus, shardMap, shardStatus } from '../support/reports.ts'

interface Situation {
  /** The voters of each shard. The first one leads. */
  readonly shards?: readonly (readonly string[])[]
  readonly roundTripMs?: (from: string, to: string) => number | undefined
  readonly nodes?: Readonly<Record<string, Partial<NodeView>>>
  readonly view?: Partial<ClusterView>
}

/** Returns round trips of `farMs` between the named nodes and the others, and of `nearMs` on each side. */
const apart =
  (far: readonly string[], farMs = 70, nearMs = 2) =>
  (from: string, to: string): number =>
    far.includes(from) === far.includes(to) ? nearMs : farMs

const labelled = (...all: readonly Labels[]): NonNullable<Situation['nodes']> =>
  Object.fromEntries(all.map((labels, at) => [`n${at + 1}`, { labels }]))
const inZones = labelled({ zone: 'a' }, { zone: 'b' }, { zone: 'c' })

function infoOf({
  shards = [['n3', 'n1', 'n2']],
  roundTripMs = apart(['n3']),
  nodes = {},
  view,
}: Situation): ClusterInfo {
  const names = [...new Set(shards.flat())].toSorted()
  const reports = names.map((id) => {
    const hosted = shards.flatMap((voters, at) =>
      voters.includes(id) ? shardStatus(at + 1, voters[0] === id ? 'leader' : 'follower', { voters }) : [],
    )
    const peers = names.map((name) => {
      const ms = roundTripMs(id, name)
      return {
        name,
        dirId: name,
        clientAddress: '',
        peerAddress: '',
        heardMsAgo: 0,
        ...(ms !== undefined && { roundTripMs: ms }),
      }
    })
    return answered({
      ...nodeStatus(id, hosted),
      nodes: peers,
    })
  })
  const [listed, map] = [listNodes(reports), shardMap(shards, names)]
  const seen = {
    ...new FakeAdmin().current,
    nodes: names.map((name) => nodeView(name, nodes[name])),
    ...view,
  }
  return { map, nodes: listed, shards: summariseShards(listed, map), view: seen }
}

const findings = (situation: Situation): Finding[] =>
  runChecks(infoOf(situation)).filter(({ check }) => check.startsWith('leaders '))
const advice = (situation: Situation): string[] => findings(situation).map((finding) => finding.do)

test.each<readonly [string, Situation]>([
  ['a near leader', { shards: [['n1', 'n2', 'n3']] }],
  ['zones of one region', { roundTripMs: apart(['n3'], 4, 0.1) }],
  ['three regions at similar distances', { roundTripMs: apart(['n3'], 90, 60) }],
  [
    'a leader whose round trips are long in only one direction',
    { roundTripMs: (from) => (from === 'n3' ? 70 : 1) },
  ],
  [
    'a saturated leader, which reports no round trips',
    { roundTripMs: (from, to) => (from === 'n3' ? undefined : apart(['n3'])(from, to)) },
  ],
  ['near nodes that cannot lead', { nodes: { n1: { drained: true }, n2: { state: 'full' } } }],
  [
    'a leader with a majority of five on its side',
    { shards: [['n3', 'n1', 'n2', 'n4', 'n5']], roundTripMs: apart(['n1', 'n2']) },
  ],
])('doctor is silent about %s', (_, situation) => {
  expect(findings(situation)).toEqual([])
})

test('doctor names a leader whose only near peer does not make a majority', () => {
  expect(
    findings({ shards: [['n3', 'n1', 'n2', 'n4', 'n5']], roundTripMs: apart(['n3', 'n4']) }),
  ).toMatchObject([
    { node: 'n3', what: 'n3 leads shard 1 at 70 ms from a majority, which n1 reaches in 2 ms' },
  ])
})

test('doctor advises the label that most near nodes have, and no far node', () => {
  expect(advice({ nodes: inZones })).toEqual(['quorate rebalance set --prefer-leaders zone=a'])
  const nodes = labelled(
    { disk: 'ssd', zone: 'a', region: 'eu' },
    { disk: 'ssd', region: 'eu' },
    { disk: 'ssd' },
  )
  expect(advice({ nodes })).toEqual(['quorate rebalance set --prefer-leaders region=eu'])
})

test('doctor advises a new label if no label helps, or if the command line could not name it', () => {
  expect(advice({ nodes: labelled({ zone: 'a; b' }, { Zone: 'b' }, { leads: 'yes' }) })).toEqual([
    'quorate node label n3 leads= && quorate node label n1 leads=yes && quorate node label n2 leads=yes && quorate rebalance set --prefer-leaders leads=yes',
  ])
})

test('doctor advises waiting if the preference helps, and is silent if it names the far leader', () => {
  expect(advice({ nodes: inZones, view: { preferLeaders: { zone: 'b' } } })).toEqual([
    expect.stringContaining('wait: leaders return to zone=b'),
  ])
  expect(advice({ nodes: inZones, view: { preferLeaders: { zone: 'c' } } })).toEqual([])
})

test('doctor advises a transfer if each near node is far in another shard', () => {
  const shards = [
    ['n3', 'n1', 'n2'],
    ['n3', 'n4', 'n1'],
    ['n3', 'n4', 'n2'],
  ]
  expect(advice({ shards, roundTripMs: apart(['n3', 'n4']), view: { leaders: 'auto' } })).toEqual([
    expect.stringContaining('quorate shard transfer-leader 1 --to n1'),
  ])
})

test('doctor names shards without a copy on a preferred node', () => {
  const shards = [
    ['n1', 'n2', 'n3'],
    ['n2', 'n3', 'n4'],
  ]
  const situation = { shards, roundTripMs: () => 1, nodes: inZones, view: { preferLeaders: { zone: 'a' } } }
  expect(findings(situation)).toMatchObject([{ what: 'shard 2 has no copy on a node with zone=a' }])
  expect(findings({ ...situation, nodes: {} })).toMatchObject([
    { what: 'leaders should prefer zone=a, but no node has that label' },
  ])
})

test('doctor does not ask to spread leaders beyond the preferred nodes', () => {
  const situation = { shards: [1, 2, 3, 4].map(() => ['n1', 'n2', 'n3']), nodes: inZones }
  expect(findings({ ...situation, view: { leaders: 'even' } })).toHaveLength(1)
  expect(findings({ ...situation, view: { leaders: 'even', preferLeaders: { zone: 'a' } } })).toEqual([])
})

test('the dashboard learns which nodes are preferred', () => {
  const preferred = (view: Partial<ClusterView>): unknown =>
    [...locationsOf(infoOf({ nodes: inZones, view })).values()].map(({ isPreferred }) => isPreferred)
  expect(preferred({ preferLeaders: { zone: 'b' } })).toEqual([false, true, false])
  expect(preferred({})).toEqual([undefined, undefined, undefined])
})
