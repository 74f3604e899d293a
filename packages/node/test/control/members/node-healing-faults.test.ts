// What may go wrong while a cluster heals: no change of members stays open for ever and keeps others waiting.
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { sendRequest, hosts, isOpen, namesOf, settled } from '../../support/members.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const settings = { replaceAfterMs: 5_000 }
const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5']

/** Kills a host of the first shard that leads nothing, and returns the node that is chosen in its place, with those that are left. */
async function replacing(cluster: TestCluster): Promise<{ target: Machine; rest: string[] }> {
  await cluster.formed()
  await cluster.run(2_000)
  const before = hosts(cluster, 1)
  const dead = before.find((one) => one !== cluster.leader(1) && one !== cluster.leader(0))
  dead?.crash({ powerLoss: false })
  const chosen = (): Machine | undefined => hosts(cluster, 1).find((one) => !before.includes(one))
  await cluster.until('a new node is chosen', () => chosen() !== undefined)
  const target = chosen()
  if (target === undefined) throw new Error('unreachable')
  return { target, rest: namesOf(cluster.machines.filter((one) => one !== dead && one !== target)) }
}

/** Nobody was hurt on the way. */
function expectSound(cluster: TestCluster): void {
  expect(cluster.machines.flatMap((one) => one.saw('replica_condemned'))).toEqual([])
}

describe('failures of a replacement node', () => {
  it('if the replacement for a lost node dies too, another node is chosen', async () => {
    const cluster = new TestCluster({ names: FIVE, shards: 1, settings })
    const { target, rest } = await replacing(cluster)
    target.crash({ powerLoss: false })
    await settled(cluster, 1, rest)
    expectSound(cluster)
  })

  it('if the disk of a replacement node hangs, another node is chosen', async () => {
    const cluster = new TestCluster({ names: FIVE, shards: 1, settings })
    const { target, rest } = await replacing(cluster)
    target.disk.syncLatencyMs = [3_600_000, 3_600_000]
    await cluster.until(
      'others host the shard',
      () => {
        const leader = cluster.leader(1)
        const isSettled = leader?.status()?.changes.every(({ group }) => group !== 1) === true
        return isSettled && leader?.shard(1)?.voters.toSorted().join() === rest.join()
      },
      60_000,
    )
    expectSound(cluster)
  })

  it('a node that is wiped again while it is being refilled still gets its shards', async () => {
    const cluster = new TestCluster({ shards: 2, settings })
    await cluster.formed()
    const machine = cluster.machine('n2')
    for (let times = 0; times < 2; times += 1) {
      machine.crash({ powerLoss: true })
      machine.wipe()
      machine.start()
      await cluster.until('a shard comes', () => [1, 2].some((group) => machine.shard(group) !== null))
    }
    for (const group of [1, 2]) await settled(cluster, group, ['n1', 'n2', 'n3'])
    expectSound(cluster)
  })

  it('if a replacement node dies while it joins the meta group, another node is chosen', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 1, settings })
    await cluster.formed()
    await cluster.run(2_000)
    const before = hosts(cluster, 0)
    const dead = before.find((one) => one !== cluster.leader(0))
    dead?.crash({ powerLoss: false })
    await cluster.until('a change is open', () => isOpen(cluster, 0))
    cluster.machines.find((one) => !before.includes(one))?.crash({ powerLoss: false })
    cluster.join('n5')
    await settled(cluster, 0, [...namesOf(before.filter((one) => one !== dead)), 'n5'])
    expectSound(cluster)
  })
})

describe('independent repairs', () => {
  it('other shards are repaired while one shard has lost its quorum', async () => {
    const names = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8']
    const cluster = new TestCluster({ names, shards: 8, settings })
    await cluster.formed()
    await cluster.run(3_000)
    const shardsOf = (one: Machine): number[] =>
      [1, 2, 3, 4, 5, 6, 7, 8].filter((group) => one.shard(group) !== null)
    const others = cluster.machines.filter((one) => one !== cluster.leader(0))
    const pairs = others.flatMap((one) => others.map((other) => [one, other] as const))
    const share = ([one, other]: readonly [Machine, Machine]): boolean =>
      one !== other && shardsOf(one).some((group) => shardsOf(other).includes(group))
    const pair = pairs.find(share)
    if (pair === undefined) throw new Error('no two nodes share a shard')
    const hosted = pair.flatMap(shardsOf)
    const lostOne = hosted.filter((group) => hosted.indexOf(group) === hosted.lastIndexOf(group))
    expect(lostOne).not.toEqual([])
    pair[0].crash({ powerLoss: false })
    await cluster.run(2_000)
    pair[1].crash({ powerLoss: false })
    for (const group of lostOne)
      await cluster.until(
        `shard ${group} has three copies`,
        () => hosts(cluster, group).length === 3 && !isOpen(cluster, group),
        40_000,
      )
  })

  it("other shards are repaired while one shard's leader cannot reach its replacement node", async () => {
    const cluster = new TestCluster({ names: [...FIVE, 'n6'], shards: 6, settings })
    await cluster.formed()
    await cluster.run(5_000)
    const meta = cluster.leader(0)
    const dead = cluster.machines.toReversed().find((one) => one !== meta)
    const its = [1, 2, 3, 4, 5, 6].filter((group) => dead?.shard(group) !== null)
    const before = new Map(its.map((group) => [group, hosts(cluster, group)]))
    const chosen = (group: number): Machine | undefined =>
      hosts(cluster, group).find((one) => before.get(group)?.includes(one) === false)
    dead?.crash({ powerLoss: false })
    await cluster.until('a new node is chosen', () => its.some((group) => chosen(group) !== undefined))
    const first = its.find((group) => chosen(group) !== undefined) ?? 0
    const cut = [cluster.leader(first)?.name ?? '', chosen(first)?.name ?? '']
    expect(cut).not.toContain(meta?.name)
    cluster.hub.partition((from, to) => from !== to && cut.includes(from) && cut.includes(to))
    await cluster.until(
      'another shard has three copies',
      () =>
        its.some((group) => group !== first && !isOpen(cluster, group) && hosts(cluster, group).length === 3),
      60_000,
    )
  })
})

describe('duplicate node names', () => {
  it.each(['stays', 'is stopped'])(
    'a node keeps its directory if a second process takes its name by mistake and then %s',
    async (what) => {
      const cluster = new TestCluster({
        names: ['n1', 'n2', 'n3', 'n4'],
        shards: 1,
        settings: { replaceAfterMs: 300_000 },
      })
      await cluster.formed()
      const first = hosts(cluster, 1).find((one) => one !== cluster.leader(0) && one !== cluster.leader(1))
      if (first === undefined) throw new Error('no host')
      const twin = cluster.extra(first.name, 'other')
      twin.place = 'other'
      twin.start({ bootstrap: [], join: cluster.machines.map(({ name }) => `${name}:7500`) })
      await cluster.run(5_000)
      expect(twin.started).toBe(true)
      if (what === 'is stopped') twin.crash({ powerLoss: false })
      first.crash({ powerLoss: false })
      // The machine boots.
      await cluster.run(30_000)
      first.start()
      await cluster.run(5_000)
      expect(first.refused ?? first.halted).toBe(null)
      expect(first.shard(1)).not.toBe(null)
    },
  )
})

describe('full disks', () => {
  it("a new node gets its share of the shards while another node's disk is full", async () => {
    const cluster = new TestCluster({ shards: 4, settings: { ...settings, segmentBytes: 1024 * 1024 } })
    await cluster.formed()
    const { disk } = cluster.machine('n2')
    disk.capacityBytes = disk.usedBytes + 1_500_000
    await cluster.until('it is low on space', () => cluster.machine('n2').status()?.lowOnSpace === true)
    const joined = cluster.join('n4')
    await cluster.until(
      'the new one hosts its share',
      () => !isOpen(cluster, 1) && joined.status()?.shards.filter(({ group }) => group !== 0).length === 3,
      40_000,
    )
    expect(cluster.machine('n2').halted).toBe(null)
  })
})

it('a node can be removed while another meta member is lost and cannot be replaced', async () => {
  const cluster = new TestCluster({ names: FIVE, shards: 1, settings })
  await cluster.formed()
  // A host of the shard shall lead the meta group. Two of the five are none.
  const others = cluster.machines.filter((one) => one.shard(1) === null)
  for (const other of others) other.crash({ powerLoss: false })
  await cluster.run(2_000)
  for (const other of others) other.start()
  await cluster.run(2_000)
  const [dead, leaving] = cluster.machines.filter((one) => one.shard(1) === null && one !== cluster.leader(0))
  if (dead === undefined || leaving === undefined) throw new Error('no spare nodes')
  dead.crash({ powerLoss: false })
  await cluster.run(10_000)
  await sendRequest(cluster, (leader) => leader.node?.removeNode(leaving.name))
  await cluster.until('it is out of the map', () => cluster.leader(0)?.status()?.nodes.length === 4)
  // Three sound members are enough, so that the lost one goes as well. Then nothing changes any more.
  const rest = cluster.machines.filter((one) => one !== dead && one !== leaving)
  await cluster.until('the rest is the meta group', () => {
    const leader = cluster.leader(0)
    return leader?.status()?.changes.length === 0 && leader.shard(0)?.voters.join() === namesOf(rest).join()
  })
  const epoch = cluster.leader(0)?.status()?.mapEpoch ?? 0
  await cluster.run(20_000)
  expect(cluster.leader(0)?.status()?.mapEpoch).toBe(epoch)
})
