import { expect, test } from 'vitest'
import { buildOverview } from '../../src/page/overview.ts'
import { infoWith, withNode } from '../support/cluster-info.ts'

test.each([
  [true, true],
  [false, undefined],
])('if standalone mode is %s, the overview tells the page %s', (standalone, expected) => {
  const nodes = withNode(0, { redis: { standalone, policies: {}, lockPrefixes: null } })
  const info = infoWith({ nodes })
  const sample = { atMs: 0, nodes }
  expect(buildOverview(info, null, sample, false).isStandalone).toBe(expected)
})
