// Nodes without work send heartbeats seldom. Nobody may be taken for silent because of that.
import { decodePeerFrame } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'

/** Returns a cluster in which nothing has happened for some seconds. */
async function resting(seed: number, names: readonly string[], latencyMs = 1): Promise<TestCluster> {
  const cluster = new TestCluster({ seed, names, settings: { balanceLeadersMs: 0 } })
  for (const machine of cluster.machines) {
    machine.start()
    await cluster.run(13 + seed)
  }
  await cluster.served()
  cluster.hub.setFault(() => [latencyMs])
  await cluster.run(5_000 + 37 * seed)
  return cluster
}

async function untilHeartbeatOf(cluster: TestCluster, name: string): Promise<void> {
  const hasHeard = (machine: Machine): boolean =>
    (machine.status()?.nodes.find((node) => node.name === name)?.heardMsAgo ?? Infinity) < 20
  await cluster.until('a heartbeat has arrived', () => cluster.followers(1).every(hasHeard))
}

it('idle nodes send each other five heartbeats a second, and few other frames', async () => {
  const cluster = await resting(1, ['n1', 'n2', 'n3'])
  const frames = new Map<string, number>()
  cluster.hub.setFault((_from, _to, bytes) => {
    const { type } = decodePeerFrame(bytes)
    frames.set(type, (frames.get(type) ?? 0) + 1)
    return [1]
  })
  await cluster.run(10_000)
  const { heartbeat = 0, ...others } = Object.fromEntries(frames)
  // Six links, ten seconds.
  expect(heartbeat).toBeGreaterThanOrEqual(6 * 40)
  expect(heartbeat).toBeLessThanOrEqual(6 * 55)
  expect(Object.values(others).reduce((sum, count) => sum + count, 0)).toBeLessThan(heartbeat)
})

it.each([[['n1', 'n2']], [['n1', 'n2', 'n3']]])(
  'an idle leader keeps its term after 400 ms of isolation, with the nodes %j',
  async (names) => {
    for (let seed = 1; seed <= 4; seed += 1) {
      const cluster = await resting(seed, names)
      const leader = cluster.leader()
      const term = leader?.shard(1)?.term
      // Followers count from the last heartbeat. If that were already 200 ms old, two of them could rightly elect another leader.
      if (names.length > 2) await untilHeartbeatOf(cluster, leader?.name ?? '')
      cluster.isolate(leader?.name ?? '')
      await cluster.run(400)
      cluster.heal()
      await cluster.run(1_500)
      expect(cluster.machines.map((machine) => machine.shard(1)?.term)).toEqual(names.map(() => term))
    }
  },
)

it("a node keeps its link to a distant live peer, even if that peer's own link back is dead", async () => {
  for (let seed = 1; seed <= 4; seed += 1) {
    const cluster = await resting(seed, ['n1', 'n2', 'n3'], 110)
    const [first] = cluster.machines
    if (first === undefined) throw new Error('there is no machine')
    first.events.length = 0
    cluster.hub.blackHole(({ dialler, acceptor }) => dialler === 'n2' && acceptor === 'n1')
    await cluster.run(4_000)
    expect(first.saw('peer_lost')).toEqual([])
  }
})
