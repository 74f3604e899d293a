// Members of shards and of the cluster change under load: nothing is lost, whatever crashes, and a removed node stays out.
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { clientAddress, type Machine } from '../../support/machine.ts'
import {
  sendRequest,
  assign,
  equal,
  hosts,
  isIn,
  isOpen,
  refusal,
  rowsOf,
  settled,
} from '../../support/members.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 240_000 })

describe('a cluster of three', () => {
  it('a cluster grows from three nodes to five and shrinks to three under load, without losing a write', async () => {
    const cluster = new TestCluster({ shards: 2 })
    await cluster.formed()
    const writers = [new Writer(cluster, 1), new Writer(cluster, 2)]
    for (const writer of writers) writer.start()
    for (const writer of writers) await writer.more(20)
    const joined = [cluster.join('n4'), cluster.join('n5')]
    await cluster.until(
      'all five are in the meta group',
      () => cluster.leader(0)?.shard(0)?.voters.length === 5,
    )
    // A new node hosts no shard until a change gives it one.
    for (const machine of joined) expect(machine.status()?.shards.map((one) => one.group)).toEqual([0])
    for (const writer of writers) {
      await assign(cluster, writer.group, ['n3', 'n4', 'n5'])
      await writer.more(20)
      await settled(cluster, writer.group, ['n3', 'n4', 'n5'])
    }
    for (const name of ['n1', 'n2']) {
      await sendRequest(cluster, (leader) => leader.node?.removeNode(name))
      await cluster.until(`${name} is removed`, () => cluster.machine(name).halted !== null, 60_000)
      expect(cluster.machine(name).halted?.message).toContain('removed')
      // The removed node has deleted its rows, and its part of the log.
      for (const group of [1, 2]) expect(rowsOf(cluster.machine(name), group)).toBe(0)
      cluster.machine(name).crash({ powerLoss: true })
    }
    await settled(cluster, 0, ['n3', 'n4', 'n5'])
    for (const writer of writers) {
      await writer.more(20)
      await writer.stop()
      expect(await writer.lost()).toEqual([])
      await equal(cluster, writer.group)
    }
    // No member dials the removed nodes any more, and they are not let in again.
    cluster.machine('n1').start()
    await cluster.until('it is sent away', () => cluster.machine('n1').halted !== null)
  })
})

/** Makes a cluster of three with one shard and a load on it, and a fourth node that has joined. */
async function loaded(
  names = ['n1', 'n2', 'n3'],
): Promise<{ cluster: TestCluster; writer: Writer; fourth: Machine }> {
  const cluster = new TestCluster({ names })
  await cluster.formed()
  const fourth = cluster.join('n4')
  await cluster.until('the fourth is in', () => isIn(cluster, 'n4'))
  const writer = new Writer(cluster, 1)
  writer.start()
  await writer.more(10)
  return { cluster, writer, fourth }
}

describe('a change of members', () => {
  it('an unsafe or impossible membership change is refused, and only the meta leader accepts changes', async () => {
    const { cluster } = await loaded()
    const leader = cluster.leader(0)
    const other = cluster.machines.find((machine) => machine !== leader)
    const requested = async (machine: Machine | null | undefined, nodes: string[]): Promise<string> =>
      cluster.wait(refusal(machine?.node?.changeMembership(1, nodes)))
    expect(await requested(other, ['n1', 'n2', 'n4'])).toBe('NOT_LEADER')
    expect(await requested(leader, ['n1', 'n9'])).toBe('UNKNOWN_NODE')
    expect(await requested(leader, ['n1', 'n1'])).toBe('DUPLICATE_NODE')
    expect(await requested(leader, [])).toBe('NO_NODES')
    expect(await requested(leader, ['n3', 'n2', 'n1'])).toBe('NOTHING_TO_DO')
    expect(await cluster.wait(refusal(leader?.node?.removeNode(leader.name)))).toBe('HOSTS_SHARDS')
    const away = cluster.machines.filter((machine) => machine !== leader).slice(0, 1)
    for (const machine of away) machine.crash({ powerLoss: false })
    await cluster.run(1_000)
    // A group of this node and a dead one could do nothing.
    expect(await requested(leader, [leader?.name ?? '', ...away.map((machine) => machine.name)])).toBe(
      'NO_LIVE_QUORUM',
    )
    for (const machine of away) machine.start()
    expect(await requested(leader, ['n1', 'n2', 'n4'])).toBe('accepted')
    expect(await requested(leader, ['n2', 'n3', 'n4'])).toBe('CHANGE_OPEN')
    await settled(cluster, 1, ['n1', 'n2', 'n4'])
  })

  it('a membership change completes if the leader, the meta leader, the new host or the old host crashes at any step', async () => {
    const { cluster, writer } = await loaded()
    const roles: ((cluster: TestCluster) => Machine | null)[] = [
      () => cluster.leader(1),
      () => cluster.leader(0),
      () => cluster.machine('n4'),
      () => cluster.machine('n3'),
    ]
    let nodes = ['n1', 'n2', 'n3']
    // A change takes about 300 ms from its acceptance to the settled map.
    for (const [at, delayMs] of [0, 40, 80, 120, 160, 200, 240, 300].entries()) {
      nodes = nodes.includes('n3') ? ['n1', 'n2', 'n4'] : ['n1', 'n2', 'n3']
      await assign(cluster, 1, nodes)
      await cluster.run(delayMs)
      const victim = roles[at % roles.length]?.(cluster) ?? null
      victim?.crash({ powerLoss: at % 2 === 0 })
      await cluster.run(700)
      victim?.start()
      await settled(cluster, 1, nodes)
      await writer.more(5)
    }
    await writer.stop()
    expect(await writer.lost()).toEqual([])
    await equal(cluster, 1)
    for (const machine of cluster.machines) expect(machine.halted).toBe(null)
  })

  it('a membership change to a node that never comes up can be cancelled, and its incarnation is never reused', async () => {
    const { cluster, writer, fourth } = await loaded()
    const change = await assign(cluster, 1, ['n2', 'n3', 'n4'])
    fourth.crash({ powerLoss: false })
    await cluster.run(3_000)
    expect(isOpen(cluster, 1)).toBe(true)
    expect(cluster.leader(1)?.status()?.changes).toMatchObject([
      { group: 1, id: change, cancelled: false, step: 'catching up' },
    ])
    const used = cluster.machines.flatMap((machine) => machine.shard(1)?.incarnation ?? [])
    await sendRequest(cluster, (leader) => leader.node?.cancelMembershipChange(1, change))
    await settled(cluster, 1, ['n1', 'n2', 'n3'])
    await writer.more(10)
    fourth.start()
    await cluster.run(2_000)
    expect(fourth.shard(1)).toBe(null)
    await assign(cluster, 1, ['n2', 'n3', 'n4'])
    await settled(cluster, 1, ['n2', 'n3', 'n4'])
    const minted = fourth.shard(1)?.incarnation ?? 0
    // The incarnation that was minted for the cancelled change lies in between.
    expect(minted).toBeGreaterThan(Math.max(...used) + 1)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })

  it('B16: a settled membership change survives a power loss on all nodes', async () => {
    const { cluster, writer } = await loaded()
    await assign(cluster, 1, ['n2', 'n3', 'n4'])
    await settled(cluster, 1, ['n2', 'n3', 'n4'])
    for (const machine of cluster.machines) machine.crash({ powerLoss: true })
    await cluster.run(100)
    for (const machine of cluster.machines) machine.start()
    await settled(cluster, 1, ['n2', 'n3', 'n4'])
    await writer.more(5)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })

  it('F8: a sole voter commits its own removal, then steps down and serves nothing, and the new voter takes over', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const first = await cluster.formed()
    const writer = new Writer(cluster, 1)
    writer.start()
    cluster.join('n2')
    await cluster.until('both are in the map', () => isIn(cluster, 'n2'))
    await cluster.until(
      'the new one is heard',
      () =>
        first.status()?.nodes.some(({ name, heardMsAgo }) => name === 'n2' && heardMsAgo !== null) === true,
    )
    await assign(cluster, 1, ['n2'])
    await settled(cluster, 1, ['n2'])
    expect(cluster.leader(1)?.name).toBe('n2')
    await cluster.until('the old replica is gone', () => first.saw('replica_removed').length === 1)
    const requester = await cluster.client('n1')
    const refused = { type: 'refused', code: 'NOT_LEADER', leader: clientAddress('n2') }
    expect(await cluster.wait(requester.get('k0'))).toMatchObject(refused)
    await writer.more(10)
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })

  it("F3: an isolated leader's change that would make it the sole voter never takes effect", async () => {
    const { cluster, writer } = await loaded()
    const leader = cluster.leader(0)
    cluster.isolate(leader?.name ?? '')
    const requested = refusal(leader?.node?.changeMembership(1, [leader.name]))
    expect(await cluster.wait(requested, 60_000)).toMatch(/^(UNKNOWN|NO_LIVE_QUORUM|NOT_LEADER)$/)
    await cluster.until(
      'the others have a leader of their own',
      () => cluster.leader(0) !== leader && cluster.leader(0) !== null,
    )
    await writer.more(10)
    cluster.heal()
    await cluster.run(2_000)
    expect(isOpen(cluster, 1)).toBe(false)
    expect(hosts(cluster, 1).map((machine) => machine.name)).toEqual(['n1', 'n2', 'n3'])
    await writer.stop()
    expect(await writer.lost()).toEqual([])
  })
})
