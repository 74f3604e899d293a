// When a client takes its cluster for replaced.
import { expect, test } from 'vitest'
import { ReplacementDetector } from '../../src/link/replacement-detector.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

const { map } = await createFakeCluster({ nodes: 3 })
const { map: larger } = await createFakeCluster({ nodes: 5 })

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
  ['the seed address in one round only', [['cache:7400']], false],
  ['the seed address in two rounds with silence between them', [['cache:7400'], [], ['cache:7400']], false],
])(
  'the client decides correctly whether its cluster was replaced if another cluster answers at %s',
  (_, rounds, isReplaced) => {
    const replacement = new ReplacementDetector({ seeds: ['cache:7400'], map })
    for (const [second, foreign] of rounds.entries())
      replacement.roundFailed(new Set(foreign), 1_000 * second)
    expect(replacement.failure !== null).toBe(isReplaced)
  },
)

test.each([
  [['a:7400'], false],
  [['a:7400', 'c:7400'], true],
])(
  'if another cluster answers at %j of three seed addresses, the cluster counts as replaced: %s',
  (foreign, isReplaced) => {
    const replacement = new ReplacementDetector({ seeds: ['a:7400', 'b:7400', 'c:7400'], map: larger })
    for (const now of [0, 1_000]) replacement.roundFailed(new Set(foreign), now)
    expect(replacement.failure !== null).toBe(isReplaced)
  },
)
