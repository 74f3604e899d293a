// `quorate doctor` compares the versions that the nodes report.
import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith } from '../support/cluster-info.ts'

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
