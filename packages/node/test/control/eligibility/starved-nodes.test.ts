// Leaders hold while all nodes are slow, and a cluster with a prompt majority replaces a leader as quickly as ever.
import { createSeededRandom } from '@quorate/runtime'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

/** The nodes notice starvation within this time. */
const NOTICE_MS = 12_000
/** The longest election timeout of an idle cluster, and the election itself. */
const FAILOVER_MS_MAX = 1_000

/** Lets each group of machines stall for up to `stallMsMax` after each run of 20 to 620 ms, until the returned function is called. */
function starve(
  cluster: TestCluster,
  groups: readonly (readonly Machine[])[],
  stallMsMax: number,
): () => Promise<unknown> {
  let isOver = false
  const loops = groups.map(async (machines, index) => {
    const random = createSeededRandom(cluster.seedFor(`stalls/${index}`))
    for (;;) {
      await cluster.sleep(20 + 600 * random.next() ** 2)
      if (isOver) return
      for (const { process } of machines) process.pause()
      await cluster.sleep(stallMsMax * random.next())
      for (const { process } of machines) process.resume()
    }
  })
  return () => {
    isOver = true
    return cluster.wait(Promise.all(loops))
  }
}

const apart = ({ machines }: TestCluster): Machine[][] => machines.map((machine) => [machine])

/** Counts the events that show a node giving up on a leader, a peer or its disk. */
function upsets({ machines }: TestCluster): Record<string, number> {
  const codes = ['leads', 'leads_no_more', 'leader_stuck', 'peer_lost', 'disk_watch']
  return Object.fromEntries(codes.map((code) => [code, machines.flatMap((one) => one.saw(code)).length]))
}

async function failoverMs(cluster: TestCluster, fail: (leader: Machine) => void): Promise<number> {
  const leader = await cluster.served()
  const failedAt = cluster.time.nowMs
  fail(leader)
  await cluster.until('another node leads', () => ![null, leader].includes(cluster.leader()))
  return cluster.time.nowMs - failedAt
}

async function starvedCluster(): Promise<{ cluster: TestCluster; end: () => Promise<unknown> }> {
  const cluster = new TestCluster()
  await cluster.formed()
  const end = starve(cluster, apart(cluster), 1_500)
  await cluster.run(NOTICE_MS)
  return { cluster, end }
}

describe('a starved cluster', () => {
  it.each([
    { seed: 1, stallMsMax: 800, how: 'independently' },
    { seed: 2, stallMsMax: 1_500, how: 'independently' },
    { seed: 3, stallMsMax: 2_500, how: 'independently' },
    { seed: 4, stallMsMax: 1_500, how: 'together' },
    { seed: 5, stallMsMax: 1_500, how: 'beside a dead node' },
  ])(
    'leaders hold and commit while nodes stall $how for up to $stallMsMax ms (seed $seed)',
    async ({ seed, stallMsMax, how }) => {
      const cluster = new TestCluster({ seed })
      await cluster.formed()
      const writer = new Writer(cluster, 1, { pauseMs: 500 })
      writer.start()
      await writer.more(1)
      if (how === 'beside a dead node') cluster.followers()[0]?.crash({ powerLoss: false })
      const end = starve(cluster, how === 'together' ? [cluster.machines] : apart(cluster), stallMsMax)
      await cluster.run(NOTICE_MS + 10 * stallMsMax)
      const before = { upsets: upsets(cluster), committed: cluster.leader()?.shard(1)?.commitIndex }
      await cluster.run(20_000)
      expect(upsets(cluster)).toEqual(before.upsets)
      expect(cluster.leader()?.shard(1)?.commitIndex).toBeGreaterThan(before.committed ?? Infinity)
      await end()
      await writer.stop()
      expect(await writer.lost()).toEqual([])
    },
  )

  it('a leader that is killed directly after starvation is replaced without delay', async () => {
    const { cluster, end } = await starvedCluster()
    await end()
    await cluster.run(100)
    expect(await failoverMs(cluster, (leader) => leader.crash({ powerLoss: false }))).toBeLessThan(600)
  })

  it('a leader that falls silent 15 s after starvation is replaced without delay', async () => {
    const { cluster, end } = await starvedCluster()
    await end()
    await cluster.run(15_100)
    for (const machine of cluster.machines)
      expect(machine.events.findLast(({ code }) => code.startsWith('starv'))?.code).toBe('starvation_ended')
    expect(await failoverMs(cluster, (leader) => leader.process.pause())).toBeLessThan(FAILOVER_MS_MAX)
  })

  it('a leader that is cut off during starvation steps down, and another node leads', async () => {
    const { cluster } = await starvedCluster()
    const leader = await cluster.served()
    cluster.isolate(leader.name)
    // The longest grace, CheckQuorum and one more stall have passed by then.
    await cluster.run(8_000)
    expect(leader.shard(1)?.role).not.toBe('leader')
    expect(await cluster.served()).not.toBe(leader)
  })
})

describe('a cluster that is not starved', () => {
  it('a leader that alone keeps stalling is replaced, and so is its successor when that falls silent', async () => {
    const cluster = new TestCluster()
    const slow = await cluster.formed()
    const end = starve(cluster, [[slow]], 1_500)
    await cluster.run(NOTICE_MS)
    await end()
    await cluster.run(500)
    expect(cluster.leader()).not.toBe(slow)
    const prompt = cluster.machines.filter((one) => one !== slow)
    expect(prompt.flatMap((one) => one.saw('starvation_began'))).toEqual([])
    expect(await failoverMs(cluster, (leader) => leader.process.pause())).toBeLessThan(FAILOVER_MS_MAX)
  })

  it('one pause of all nodes causes no election, and does not delay the next failover', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    await cluster.run(500)
    const before = upsets(cluster)
    for (const { process } of cluster.machines) process.pause()
    await cluster.run(3_000)
    for (const { process } of cluster.machines) {
      process.resume()
      await cluster.run(60)
    }
    await cluster.run(500)
    expect(upsets(cluster)).toEqual(before)
    expect(await failoverMs(cluster, (leader) => leader.process.pause())).toBeLessThan(FAILOVER_MS_MAX)
  })
})

it('nodes elect a leader although two syncs take longer than the longest election timeout', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  for (const { disk } of cluster.machines) disk.syncLatencyMs = [450, 450]
  expect(await failoverMs(cluster, (leader) => leader.crash({ powerLoss: false }))).toBeLessThan(10_000)
})

it('a node that keeps stalling says so in its status, also if it is the only one', async () => {
  const cluster = new TestCluster()
  await cluster.formed()
  const [slow, prompt] = cluster.followers()
  if (slow === undefined) throw new Error('there is no follower')
  const end = starve(cluster, [[slow]], 800)
  await cluster.run(5_000)
  await end()
  expect(prompt?.status()).not.toHaveProperty('starvation')
  expect(slow.status()?.starvation?.stallMs).toBeGreaterThan(150)
  expect(slow.status()?.starvation?.forMs).toBeGreaterThan(5_000)
  await cluster.run(20_000)
  expect(slow.status()?.starvation?.lastMsAgo).toBeGreaterThan(4_000)
})
