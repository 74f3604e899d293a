// The slot moves that `quorate rebalance plan` derives from the nodes' reports.
import type { ClusterView } from '@quorate/client'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { expect, test } from 'vitest'
import type { CliCache } from '../../src/context.ts'
import type { OperatorOverview } from '../../src/operator/overview.ts'
import { suggestSlots } from '../../src/operator/sample-load.ts'
import { answered, nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'

interface Situation extends Pick<NodeStatus, 'traffic'> {
  readonly first?: Partial<ShardStatus>
  readonly forecast?: Partial<ClusterView['forecast']> | null
  readonly hasOlderLeader?: boolean
}

async function isMoveSuggested({
  first,
  traffic = [],
  forecast = { bytes: 0 },
  hasOlderLeader,
}: Situation): Promise<boolean> {
  const nodes = [
    { ...nodeStatus('n1', [shardStatus(1, 'leader', { slots: 8_192, ...first })]), traffic },
    {
      ...nodeStatus('n2', [shardStatus(2, 'leader', { slots: 8_192 })]),
      ...(hasOlderLeader !== true && { traffic: [] }),
    },
  ]
  const cache = {
    status: async () => nodes.map((node) => answered(node)),
    admin: { plan: async () => (forecast === null ? {} : { forecast }) },
  } as unknown as CliCache
  // An aborted signal skips the wait for the sample.
  const call = { signal: AbortSignal.abort(), timeout: 1_000 }
  return (await suggestSlots(call, { view: { maxBytes: 4e9 } } as OperatorOverview, cache, call)) !== null
}

const first = { bytes: 9e8 }
const busy = { shard: 1, perSecond: 2_000, busySlots: [] }

test.each<[string, boolean, Situation]>([
  ['many busy keys', true, { traffic: [busy] }],
  ['one busy slot', false, { traffic: [{ ...busy, busySlots: [{ slot: 5, perSecond: 1_900 }] }] }],
  ['a leader without a sample', false, { traffic: [busy], hasOlderLeader: true }],
  ['many bytes', true, { first }],
  ['one large hash tag', false, { first: { ...first, largestSlot: { slot: 5, bytes: 8.9e8 } } }],
  [
    'one large database',
    false,
    { first: { ...first, databases: [{ database: 16, bytes: 9e8, bytesMax: 0 }] } },
  ],
  ['a move that evicts', false, { first, forecast: { bytes: 1 } }],
  ['an incomplete forecast', false, { first, forecast: { bytes: 0, unknownShards: [2] } }],
  ['no forecast', false, { first, forecast: null }],
])('with %s, a move is suggested: %s', async (_, isSuggested, situation) => {
  expect(await isMoveSuggested(situation)).toBe(isSuggested)
})
