// When a client takes its cluster for replaced.
import { expect, test } from 'vitest'
import { Replacement } from '../src/route/replacement.ts'
import { createFakeCluster } from './support/fake-cluster.ts'

const { map } = await createFakeCluster({ nodes: 3 })

test.each([
  ['the address that the user gave', [['cache:7400'], ['cache:7400']], true],
  [
    'most nodes of the map',
    [
      ['n1:7400', 'n2:7400'],
      ['n2:7400', 'n3:7400'],
    ],
    true,
  ],
  ['the former address of one node', [['n1:7400'], ['n1:7400'], ['n1:7400']], false],
  ['one round only', [['cache:7400']], false],
  ['two rounds with silence between them', [['cache:7400'], [], ['cache:7400']], false],
])('another cluster at %s', (_, rounds, isReplaced) => {
  const replacement = new Replacement({ seeds: ['cache:7400'], map })
  for (const [second, foreign] of rounds.entries()) replacement.roundFailed(new Set(foreign), 1_000 * second)
  expect(replacement.failure !== null).toBe(isReplaced)
})
