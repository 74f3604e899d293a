// When `quorate doctor` advises a repair of a disk or a replica, and when it holds back.
import { expect, test } from 'vitest'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { checks, runChecks } from '../../src/doctor/examine.ts'
import { failureToleranceOf } from '../../src/doctor/failure-tolerance.ts'
import { healthVerdictOf } from '../../../cli/src/operator/cluster-health.ts'
import { infoWith, names, reports, viewOf, withNode } from '../support/cluster-info.ts'
import { moveView } from '../support/fake-admin.ts'
import { answered, nodeStatus, shardMap, shardStatus, unanswered } from '../support/reports.ts'

test('doctor advises waiting while the cluster rebuilds a quarantined replica by itself', () => {
  const nodes = withNode(1, {
    shards: [shardStatus(1, 'follower', { state: 'condemned', reason: 'damaged' })],
  })
  const next = [{ ...moveView(1), going: ['n2'] }]
  expect(checks['replicas are sound']?.(infoWith({ nodes, view: { next } }))).toMatchObject([
    { means: expect.stringContaining('the repair is under way') },
  ])
})

test('doctor advises no empty data directory while a shard needs the node for its majority', () => {
  const condemned = shardStatus(1, 'follower', { state: 'condemned', reason: 'damaged' })
  const nodes = [...withNode(1, { shards: [condemned] }).slice(0, 2), ...listNodes([unanswered('n3')])]
  const advice = runChecks(infoWith({ nodes, ...viewOf({ state: 'silent' }) })).map((finding) => finding.do)
  expect(advice).toContainEqual(expect.stringContaining('leave n2 running with its data directory'))
  expect(advice.join()).not.toMatch(/empty data directory|node drain|node remove/)
})

test.each([
  [['n1'], 1, 'When the whole cluster is gone'],
  [names, 2, 'When most copies are lost'],
])('doctor blames no network if the nodes %j have quarantined %i copies of a shard', (hosts, count, page) => {
  const statuses = hosts.map((name, at) =>
    nodeStatus(name, [
      shardStatus(0, at === 0 ? 'leader' : 'follower', { voters: hosts }),
      shardStatus(1, 'follower', {
        voters: hosts,
        ...(at < count && { state: 'condemned', reason: 'lost' }),
      }),
    ]),
  )
  const info = infoWith({ nodes: listNodes(statuses.map(answered)), map: shardMap([hosts], hosts) })
  const advice = runChecks(info).filter(({ what }) => /^shard 1(?::| has no leader)/.test(what))
  expect(advice.map((finding) => finding.do)).toEqual([page, page].map((one) => expect.stringContaining(one)))
})

test('doctor blames no network if it cannot read the plan of a quarantined meta group', () => {
  const status = nodeStatus('n1', [shardStatus(0, 'follower', { state: 'condemned', reason: 'lost' })])
  const info = infoWith({
    nodes: listNodes([answered(status)]),
    map: shardMap([['n1']], ['n1']),
    view: 'no answer',
  })
  expect(runChecks(info).find(({ what }) => what.includes('cluster plan')).do).toContain('quarantined')
})

test.each([
  [2e9, 0, []],
  [1.9e9, 0, ['advice']],
  [26e9, 100e9, []],
  [25e9, 100e9, ['advice']],
])(
  'a disk with %i bytes free beside %i bytes of entries gives the findings %j',
  (freeBytes, bytes, levels) => {
    const fields = { disk: { freeBytes, reserveBytes: 1e9 }, shards: [shardStatus(2, 'leader', { bytes })] }
    expect(runChecks(infoWith({ nodes: withNode(1, fields) })).map(({ level }) => level)).toEqual(levels)
  },
)

test.each([
  ['is full', { lowOnSpace: true }, {}],
  ['is cut off from its peers', {}, { state: 'silent' }],
  ['has an unhealthy disk', {}, { state: 'unfit' }],
])('doctor advises a restart but no empty directory for n2 while n3 answers but %s', (_, status, view) => {
  const nodes = withNode(1, { shards: [shardStatus(1, 'follower', { state: 'stopped', reason: 'bug' })] })
  const findings = runChecks(infoWith({ nodes: nodes.with(2, { ...nodes[2], ...status }), ...viewOf(view) }))
  expect(findings.find(({ check }) => check === 'replicas are sound')).toMatchObject({
    means: expect.stringContaining('shards may pause'),
    do: expect.stringMatching(/^restart n2; .* leave n2 running with its data directory/),
  })
})

test('doctor names no unsafe recovery for a lost node while a full node still forms a majority', () => {
  const nodes = [...withNode(1, { lowOnSpace: true }).slice(0, 2), ...listNodes([unanswered('n3')])]
  const led = nodes.with(0, { ...nodes[0], shards: [0, 1, 2, 3].map((group) => leaderOf(group)) })
  const advice = runChecks(infoWith({ nodes: led, ...viewOf({ state: 'silent' }) })).map((one) => one.do)
  expect(advice).toContainEqual(expect.stringContaining('start n3 on an empty data directory'))
  expect(advice.join()).not.toContain('When most copies are lost')
})

const leaderOf = (group: number, fields = {}) => shardStatus(group, 'leader', { voters: names, ...fields })

/** The log of n2 ends at 9 in shard 1, whose leader holds 10 GB. */
function withLeaderFrom(firstIndex: number, freeBytes: number) {
  const nodes = withNode(1, { disk: { freeBytes, reserveBytes: 1e9 } })
  const ahead = (node, status) => ({ ...node, shards: node.shards.with(1, { ...status, lastIndex: 20 }) })
  const leader = ahead(nodes[0], leaderOf(1, { firstIndex, bytes: 10e9 }))
  return infoWith({ nodes: [leader, nodes[1], ahead(nodes[2], nodes[2].shards[1])] })
}

test.each([
  [10, 5e9, 'healthy', 1, []],
  [11, 12e9, 'degraded', 0, [/^wait/]],
  [11, 5e9, 'degraded', 0, [/^free 8\.\d+ GiB on the disk of n2/, /^wait/]],
])(
  "if the leader's log begins at %i and a follower at 9 has %i bytes free, the cluster is %s and survives %i",
  (firstIndex, freeBytes, verdict, tolerance, advice) => {
    const info = withLeaderFrom(firstIndex, freeBytes)
    expect([healthVerdictOf(info.map, info.nodes).verdict, failureToleranceOf(info)]).toEqual([
      verdict,
      tolerance,
    ])
    expect(runChecks(info).map((one) => one.do)).toEqual(advice.map((words) => expect.stringMatching(words)))
  },
)

test('a full node does not count for the failures that the cluster survives', () => {
  expect(failureToleranceOf(infoWith({ nodes: withNode(1, { lowOnSpace: true }) }))).toBe(0)
})

test('a node that also answers for its former data directory is listed once', () => {
  const listed = listNodes([...reports, { ...reports[2], name: 'was-40693a' }])
  expect(listed.map(({ id }) => id)).toEqual(names)
})
