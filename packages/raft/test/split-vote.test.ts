// A19: busy nodes answer so late that their pre-votes cross. That must not cost the group a second election.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { RaftTestCluster } from './support/test-cluster.ts'

/** Longer than any election timeout. */
const TIMEOUT_MS = 600

/** Crashes the leader of three after its last entry has reached only `ahead`, and lets the others' timeouts pass. */
function afterCrashOf(leader: number, ahead: readonly number[]): RaftTestCluster {
  const cluster = new RaftTestCluster({ voters: [1, 2, 3], draw: () => 0.5 })
  cluster.now += TIMEOUT_MS
  cluster.tick(leader)
  cluster.settle(100)
  cluster.propose(leader)
  cluster.among(new Set([leader, ...ahead]))
  cluster.crash(leader)
  cluster.packets = []
  cluster.now += TIMEOUT_MS
  return cluster
}

/** Delivers the oldest packet of a sender, because a connection keeps the order. */
const deliverFrom = (cluster: RaftTestCluster, id: number): void =>
  cluster.deliver(cluster.packets.findIndex(({ from }) => from === id))

test('the two survivors of three voters elect a leader in one term, however their first campaigns interleave', async () => {
  const voter = fc.constantFrom(1, 2, 3)
  const step = fc.tuple(fc.constantFrom('tick', 'sync', 'deliver'), voter)
  await fc.assert(
    fc.property(voter, fc.subarray([1, 2, 3]), fc.array(step, { size: 'large' }), (leader, ahead, steps) => {
      const cluster = afterCrashOf(leader, ahead)
      for (const [action, id] of steps)
        if (action === 'deliver') deliverFrom(cluster, id)
        else cluster[action](id)
      cluster.advance(0)
      cluster.exchange()
      expect(cluster.leaders.map(({ raft }) => raft?.currentTerm)).toEqual([2])
    }),
    { numRuns: 500 },
  )
})

test('A14: a pre-candidate that hears no reply delays the election, but does not block it', () => {
  const cluster = afterCrashOf(3, [1, 2])
  cluster.host(3).start(cluster.now - TIMEOUT_MS, 0.5)
  const leadersAfterTimeout = (): number[] => {
    cluster.tick(1)
    cluster.tick(2)
    // The request of 1 is the oldest packet, so it reaches 2 before the reply of 3.
    cluster.among(new Set([1, 2, 3]), ({ to }) => to !== 1)
    cluster.now += TIMEOUT_MS
    return cluster.leaders.map(({ id }) => id)
  }
  expect([leadersAfterTimeout(), leadersAfterTimeout()]).toEqual([[], [2]])
})
