// Followers apply small entries in batches, but never later than the node's next tick.
import { decodePeerFrame, limits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { written } from '../../support/test-client.ts'

it('a follower applies what an append has committed on its next tick, even if it hears no more from the leader', async () => {
  const cluster = new TestCluster({ settings: { balanceLeadersMs: 0 } })
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  await cluster.converged()
  const before = leader.shard(1)?.appliedIndex ?? NaN
  cluster.hub.setFault((from, to, bytes) =>
    from === leader.name && cluster.options.names.includes(to) && decodePeerFrame(bytes).type === 'heartbeat'
      ? []
      : [1],
  )
  for (const value of ['1', '2', '3']) expect(written(await cluster.wait(client.set('k', value)))).toBe(true)
  await cluster.run(limits.heartbeatMs + 5)
  // Only a heartbeat could tell them that the third write is committed.
  expect(cluster.followers().map((one) => one.shard(1)?.appliedIndex)).toEqual([before + 2, before + 2])
})
