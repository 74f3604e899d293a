// When `quorate doctor` advises a repair of a disk or a replica, and when it holds back.
import { expect, test } from 'vitest'
import { listNodes } from '../../src/cluster-status.ts'
import { checks, runChecks } from '../../src/doctor/examine.ts'
import { infoWith, viewOf, withNode } from '../support/cluster-info.ts'
import { moveView } from '../support/fake-admin.ts'
import { shardStatus, unanswered } from '../support/fake-cache.ts'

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
])(
  'doctor advises neither a restart nor an empty directory for n2 while n3 answers but %s',
  (_, status, view) => {
    const nodes = withNode(1, { shards: [shardStatus(1, 'follower', { state: 'stopped', reason: 'bug' })] })
    const findings = runChecks(
      infoWith({ nodes: nodes.with(2, { ...nodes[2], ...status }), ...viewOf(view) }),
    )
    expect(findings.find(({ check }) => check === 'replicas are sound')?.do).toMatch(/^leave n2 running/)
  },
)
