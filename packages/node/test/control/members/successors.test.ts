// Every kind of leadership transfer follows the same order of preference.
import { expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { Writer } from '../../support/writer.ts'

const namesOf = (machines: readonly Machine[]): string[] => machines.map(({ name }) => name)

/** Balancing is off, so it cannot correct a choice. The last follower is preferred, because among equals the first would be chosen. */
async function preferringFollower() {
  const cluster = new TestCluster()
  const leader = await cluster.formed({ allowAdmin: true })
  const preferred = leader.shard(1)?.voters.findLast((name) => name !== leader.name) ?? ''
  const client = await cluster.client(leader.name)
  const change = { labels: { [preferred]: { zone: 'a' } }, preferLeaders: { zone: 'a' } }
  await cluster.wait(client.operate({ do: 'change', change }))
  await cluster.converged(0)
  return { cluster, leader, preferred }
}

it.each<[string, (cluster: TestCluster, leader: Machine) => unknown]>([
  ['stops', (_, leader) => leader.stop()],
  ['is asked by its program', (_, { node }) => node?.transferLeadership(1)],
  ['is asked by an operator', (_, { node }) => node?.operate({ do: 'transfer', group: 1 })],
  ['has a full disk', (_, { disk }) => (disk.capacityBytes = disk.usedBytes + 100 * 1024)],
  ['is removed', (cluster) => cluster.leader(0)?.node?.changeMembership(1, namesOf(cluster.followers()))],
])('a leader that %s hands over to the preferred node', async (_, cause) => {
  const { cluster, leader, preferred } = await preferringFollower()
  await cluster.wait(Promise.resolve(cause(cluster, leader)))
  await cluster.until('another node leads', () => (cluster.leader() ?? leader) !== leader)
  expect(cluster.leader()?.name).toBe(preferred)
})

it.each([
  { delayMs: 30, isChosen: true },
  { delayMs: 270, isChosen: false },
])(
  'under load, is a preferred node chosen that is $delayMs ms away: $isChosen',
  async ({ delayMs, isChosen }) => {
    const { cluster, leader, preferred } = await preferringFollower()
    const writer = new Writer(cluster, 1, { pauseMs: 15 })
    writer.start()
    // The delay grows in steps, so that the node is never silent.
    for (const share of [0.25, 0.5, 0.75, 1, 1, 1]) {
      cluster.hub.setFault((from, to) => [from === preferred || to === preferred ? share * delayMs : 0.2])
      await cluster.run(200)
    }
    leader.node?.transferLeadership(1)
    await cluster.until('another node leads', () => (cluster.leader() ?? leader) !== leader, 500)
    expect(cluster.leader()?.name === preferred).toBe(isChosen)
    await writer.stop()
  },
)
