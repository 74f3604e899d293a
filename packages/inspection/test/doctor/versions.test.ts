// `quorate doctor` compares the versions that the nodes report.
import { QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith } from '../support/cluster-info.ts'
import { answered, nodeStatus, shardStatus, unanswered } from '../support/reports.ts'

function findingsOf(...versions: readonly string[]) {
  const nodes = infoWith().nodes.map((node, at) => Object.assign({}, node, { version: versions[at] }))
  return runChecks(infoWith({ nodes }))
}

test('doctor names the nodes of older releases, whose numbers it compares as numbers', () => {
  expect(findingsOf('0.10.0-dev+b', '0.9.0-dev+c', '0.11.0-dev+a')).toMatchObject([
    {
      level: 'wrong',
      what: 'n1, n2 run an older version',
      means: expect.stringContaining('0.11.0-dev+a on n3; 0.10.0-dev+b on n1; 0.9.0-dev+c on n2'),
      do: 'upgrade n1, n2 one at a time',
    },
  ])
})

test('different builds of one release are only advice, and equal builds are no finding', () => {
  expect(findingsOf('0.11.0-dev+a', '0.11.0-dev+b', '0.11.0-dev+a')).toMatchObject([
    { level: 'advice', means: expect.stringContaining('0.11.0-dev+a on n1, n3; 0.11.0-dev+b on n2') },
  ])
  expect(findingsOf('0.11.0', '0.11.0', '0.11.0')).toEqual([])
})

test('doctor does not take nodes without a common protocol version for stopped or lost nodes', () => {
  const error = new QuorateError(
    'PROTOCOL_VERSION',
    'not-done',
    'this node supports protocol versions 1 to 1',
  )
  const followers = [0, 1, 2, 3].map((group) => shardStatus(group, 'follower'))
  const nodes = listNodes([
    answered(nodeStatus('n1', followers)),
    { ...unanswered('n2'), error },
    { ...unanswered('n3'), error },
  ])
  const step = (names: string): string =>
    `this command does not support the release of ${names}: see docs/operations/upgrade.md, "Upgrade from an older release"`
  expect(runChecks(infoWith({ nodes, view: error.message }))).toMatchObject([
    { check: 'shards are served', do: step('n2, n3') },
    { what: 'n2 runs another release', do: step('n2') },
    { what: 'n3 runs another release', do: step('n3') },
    { check: 'plan is seen', do: step('n2, n3') },
  ])
})
