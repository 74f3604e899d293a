// Nodes come and go, and nobody types anything: every shard has three copies again, and nothing is lost on the way.
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { hosts, settled } from '../../support/members.ts'
import { checkNothingIsLost, written } from '../../support/writers.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const settings = { replaceAfterMs: 5_000 }

describe('automatic healing', () => {
  it('a node that returns with an empty disk gets its shards again, and its old directory is removed from the map', async () => {
    const cluster = new TestCluster({ shards: 2, settings })
    await cluster.formed()
    const writers = await written(cluster, [1, 2])
    const machine = cluster.machine('n2')
    machine.crash({ powerLoss: true })
    machine.wipe()
    machine.start()
    for (const group of [1, 2, 0]) await settled(cluster, group, ['n1', 'n2', 'n3'])
    await cluster.until('the old directory is gone', () =>
      cluster.machines.every((one) => one.status()?.nodes.length === 3),
    )
    await checkNothingIsLost(cluster, writers)
  })

  it('a permanently dead node is replaced in its shards and in the meta group', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 4, settings })
    await cluster.formed()
    const writers = await written(cluster, [1, 2, 3, 4])
    cluster.machine('n2').crash({ powerLoss: false })
    for (const group of [0, 1, 2, 3, 4]) await settled(cluster, group, ['n1', 'n3', 'n4'])
    await checkNothingIsLost(cluster, writers)
    // What it had is over; it is used again.
    cluster.machine('n2').start()
    await cluster.until('it hosts its share', () => {
      const shards = cluster.machine('n2').status()?.shards ?? []
      return shards.filter(({ group }) => group !== 0).length === 3
    })
  })

  it('a dead node is replaced on time even if the meta group keeps changing its leader', async () => {
    const replaceAfterMs = 15_000
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], settings: { replaceAfterMs } })
    await cluster.formed()
    await cluster.run(2_000)
    const dead = hosts(cluster, 1).find((one) => one !== cluster.leader(0))
    const diedAt = cluster.time.nowMs
    dead?.crash({ powerLoss: false })
    const leaders = new Set<string | undefined>()
    const isReplaced = (): boolean => hosts(cluster, 1).length === 3
    while (!isReplaced() && cluster.time.nowMs < diedAt + 60_000) {
      await cluster.time.run(4_000, isReplaced, 50)
      leaders.add(cluster.leader(0)?.name)
      cluster.leader(0)?.node?.transferLeadership(0)
    }
    expect(leaders.size).toBeGreaterThan(1)
    expect(cluster.time.nowMs - diedAt).toBeGreaterThan(replaceAfterMs)
    expect(cluster.time.nowMs - diedAt).toBeLessThan(replaceAfterMs + 5_000)
  })

  it('a node that is only restarted keeps its replicas', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 4, settings })
    await cluster.formed()
    const before = hosts(cluster, 1)
    const [machine] = before
    machine?.crash({ powerLoss: false })
    await cluster.run(3_000)
    machine?.start()
    await cluster.run(8_000)
    expect(hosts(cluster, 1)).toEqual(before)
    expect(cluster.machines.flatMap((one) => one.saw('replica_removed'))).toEqual([])
  })
})

describe('automatic growth', () => {
  it('a single-node cluster grows to three copies of every shard when two nodes join', async () => {
    const cluster = new TestCluster({ names: ['n1'], shards: 2, settings })
    await cluster.formed()
    const writers = await written(cluster, [1, 2])
    cluster.join('n2')
    await cluster.run(3_000)
    expect(cluster.machine('n2').shard(1)).toBe(null)
    cluster.join('n3')
    for (const group of [1, 2]) await settled(cluster, group, ['n1', 'n2', 'n3'])
    await checkNothingIsLost(cluster, writers)
  })
})
