import { expect, test } from 'vitest'
import type { CliContext } from '../../src/context.ts'
import { planNodes } from '../../src/dev/plan.ts'
import { waitUntilServed } from '../../src/dev/readiness.ts'
import { openTerminal } from '../support/fake-cache.ts'
import {
  answered,
  nodeStatus,
  shardMap,
  shardStatus,
  unanswered,
} from '../../../inspection/test/support/reports.ts'

test.each([
  { nodes: 1, isReady: true },
  { nodes: 2, isReady: false },
])('dev waits for an absent n2 only if it runs that node: $nodes nodes', async ({ nodes, isReady }) => {
  const { cache } = openTerminal()
  cache.map = shardMap([['n1']], ['n1'])
  cache.reports = [
    answered(nodeStatus('n1', [shardStatus(0, 'leader'), shardStatus(1, 'leader')])),
    unanswered('n2'),
  ]
  const afterOneAttempt = new AbortController()
  const connect = async () => {
    afterOneAttempt.abort()
    return cache
  }
  const context = { connect, screen: { errIsTerminal: false } } as unknown as CliContext
  const members = planNodes({ nodes, shards: 1, port: 7400, maxBytes: 0 }, 'data')
  expect(await waitUntilServed(context, { members }, afterOneAttempt.signal, {})).toBe(isReady)
})
