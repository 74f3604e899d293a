// Which node leads when a disk hangs, a direction of the network is gone, or a process slept. Each node judges itself.
import { describe, expect, it } from 'vitest'
import { classifyDiskStall } from '../../../src/control/eligibility/eligibility-monitor.ts'
import { classifyCommitStall } from '../../../src/control/eligibility/commit-watchdog.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { codeOf, type TestClient, valueIn, written } from '../../support/test-client.ts'
import { Writer } from '../../support/writer.ts'

const HANGS: readonly [number, number] = [8_000, 8_000]
const WELL: readonly [number, number] = [0.2, 2]

async function leaderWithClient(cluster: TestCluster): Promise<TestClient> {
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  return client
}

describe('watchdog verdicts', () => {
  it.each([
    [0, 'well'],
    [999, 'well'],
    [1_000, 'handOver'],
    [2_999, 'handOver'],
    [3_000, 'stepDown'],
    [60_000, 'stepDown'],
  ] as const)('a disk that has been busy for %d ms gets the verdict %s', (busyMs, verdict) => {
    expect(classifyDiskStall(busyMs)).toBe(verdict)
  })

  it.each([
    [0, false, 'wait'],
    [1_799, false, 'wait'],
    [1_800, false, 'transfer'],
    [1_800, true, 'wait'],
    [2_399, true, 'wait'],
    [2_400, true, 'stepDown'],
    [2_400, false, 'stepDown'],
  ] as const)(
    'a leader without commits for %d ms (transfer requested: %s) gets the verdict %s',
    (stuckMs, reported, verdict) => {
      expect(classifyCommitStall(stuckMs, reported)).toBe(verdict)
    },
  )
})

describe('a disk that hangs', () => {
  it('A15: a leader whose disk hangs transfers leadership after a second, and does not campaign until the disk recovers', async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    const stuck = await cluster.served()
    stuck.disk.syncLatencyMs = HANGS
    void client.set('a', '1')
    const hungAt = cluster.time.nowMs
    await cluster.until('another leads', () => cluster.leader() !== null && cluster.leader() !== stuck)
    // An election timeout since the first transfer could not have passed yet.
    expect(cluster.time.nowMs - hungAt).toBeLessThan(1_000 + 600)
    expect(stuck.shard(1)?.role).toBe('follower')
    const other = await cluster.served()
    // The missing vote now waits for the stuck disk. Nobody can lead, and the node with that disk does not try.
    other.crash({ powerLoss: false })
    const roles = new Set<string>()
    for (let polls = 0; polls < 60 && stuck.saw('disk_watch').length < 3; polls += 1) {
      roles.add(stuck.shard(1)?.role ?? '')
      await cluster.run(50)
    }
    expect([...roles]).toEqual(['follower'])
    stuck.disk.syncLatencyMs = WELL
    await cluster.until('the disk is well', () => stuck.saw('disk_watch').at(-1)?.['verdict'] === 'well')
    const leader = await cluster.served()
    const again = await cluster.client(leader.name)
    expect(valueIn(await cluster.wait(again.get('a')))).toBe('1')
  })

  it('A15: a sole voter whose disk hangs steps down after three seconds, and leads again when the disk recovers', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const client = await leaderWithClient(cluster)
    const machine = cluster.machine('n1')
    machine.disk.syncLatencyMs = HANGS
    const hungAt = cluster.time.nowMs
    expect(codeOf(await cluster.wait(client.set('a', '1')))).toBe('open LEADERSHIP_LOST')
    expect(cluster.time.nowMs - hungAt).toBeGreaterThanOrEqual(3_000)
    expect(cluster.time.nowMs - hungAt).toBeLessThan(3_200)
    await cluster.run(3_000)
    expect(machine.shard(1)?.role).toBe('follower')
    machine.disk.syncLatencyMs = WELL
    await cluster.served()
    const again = await cluster.client('n1')
    expect(valueIn(await cluster.wait(again.get('a')))).toBe('1')
  })

  it("a leader steps down if nothing commits because both followers' disks hang, although they answer heartbeats", async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    const leader = await cluster.served()
    for (const follower of cluster.followers()) follower.disk.syncLatencyMs = HANGS
    expect(codeOf(await cluster.wait(client.set('a', '1')))).toBe('open LEADERSHIP_LOST')
    expect(leader.saw('stepped_down')).toMatchObject([{ group: 1, reason: 'progress' }])
    for (const machine of cluster.machines) machine.disk.syncLatencyMs = WELL
    const next = await cluster.served()
    const again = await cluster.client(next.name)
    expect(valueIn(await cluster.wait(again.get('a')))).toBe('1')
  })
})

describe('a quorum that depends on a long snapshot', () => {
  /** Keeps one follower away until the others have compacted what it needs. Then one of these is gone for good. */
  async function needed(gone: 'leader' | 'follower'): Promise<{ cluster: TestCluster; left: Machine }> {
    const cluster = new TestCluster({ settings: { snapshotChunkBytes: 600 } })
    const leader = await cluster.formed()
    const [late, other] = cluster.followers()
    if (late === undefined || other === undefined) throw new Error('two followers')
    const client = await cluster.client(leader.name)
    await cluster.wait(client.open())
    await cluster.until(
      'it has a checkpoint',
      () => late.shard(1)?.checkpointIndex === late.shard(1)?.lastIndex,
    )
    const durable = late.shard(1)?.checkpointIndex ?? 0
    late.crash({ powerLoss: false })
    for (let at = 0; at < 200; at += 1)
      expect(written(await cluster.wait(client.set(`k${at}`, '.'.repeat(2_000))))).toBe(true)
    await cluster.until('the log was compacted', () =>
      [leader, other].every((machine) => (machine.shard(1)?.firstIndex ?? 0) > durable + 1),
    )
    late.states.setLatency({ minMs: 30, maxMs: 30 })
    const [lost, left] = gone === 'leader' ? [leader, other] : [other, leader]
    lost.crash({ powerLoss: true })
    late.start()
    return { cluster, left }
  }

  it.each(['leader', 'follower'] as const)(
    'after the %s is lost, a voter that the quorum needs finishes its long snapshot and the shard serves again',
    async (gone) => {
      const { cluster, left } = await needed(gone)
      const writer = new Writer(cluster, 1)
      writer.start()
      const from = cluster.time.nowMs
      await cluster.until('it is served', () => writer.count > 0, 60_000)
      // This is longer than any leader is given that commits nothing.
      expect(cluster.time.nowMs - from).toBeGreaterThan(4_000)
      expect(left.saw('stepped_down').filter(({ reason }) => reason === 'progress')).toEqual([])
      await writer.stop()
    },
  )
})

describe('one-way network failures', () => {
  const shapes: Readonly<Record<string, (leader: string, from: string, to: string) => boolean>> = {
    'a follower that cannot receive': (leader, _, to) => to === (leader === 'n1' ? 'n2' : 'n1'),
    'a leader that cannot send': (leader, from) => from === leader,
    'a leader that cannot receive': (leader, _, to) => to === leader,
    'two nodes that reach only a third node': (_, from, to) =>
      `${from}${to}` === 'n1n2' || `${from}${to}` === 'n2n1',
  }

  it.each(Object.keys(shapes))(
    'A14: with %s, the shard gets a stable leader and accepts writes',
    async (shape) => {
      const cluster = new TestCluster()
      const first = await cluster.formed()
      const cut = shapes[shape]
      cluster.hub.partition(
        (from, to) =>
          !from.startsWith('client') && !to.startsWith('client') && (cut?.(first.name, from, to) ?? false),
      )
      await cluster.run(5_000)
      const leader = await cluster.served()
      const { term } = leader.shard(1) ?? {}
      await cluster.run(5_000)
      expect([cluster.leader()?.name, leader.shard(1)?.term]).toEqual([leader.name, term])
      const client = await cluster.client(leader.name)
      await cluster.wait(client.open())
      expect(written(await cluster.wait(client.set('a', shape)))).toBe(true)
    },
  )
})

describe('a quiet shard', () => {
  it("an idle shard keeps its leader even if every turn of the leader's event loop takes 180 ms", async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    const term = leader.shard(1)?.term
    expect(term).toBeGreaterThan(0)
    leader.process.turnMs = 180
    await cluster.run(10_000)
    expect(leader.shard(1)).toMatchObject({ role: 'leader', term })
  })

  it('B15: the followers of an idle shard learn its last commit without a further write', async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    for (const key of ['a', 'b', 'c']) {
      expect(written(await cluster.wait(client.set(key, '1')))).toBe(true)
      const commit = (await cluster.served()).shard(1)?.commitIndex
      await cluster.run(150)
      for (const machine of cluster.machines)
        expect([machine.name, machine.shard(1)?.appliedIndex]).toEqual([machine.name, commit])
      await cluster.run(2_000)
    }
  })

  it('D2: a leader that was paused through an election answers no read with outdated data', async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    const old = await cluster.served()
    expect(written(await cluster.wait(client.set('a', 'old')))).toBe(true)
    for (const sleepMs of [600, 1_500]) {
      const sleeper = await cluster.served()
      const reader = await cluster.client(sleeper.name)
      // The read's round is under way when the process stops: the answers wait in its sockets.
      const before = reader.get('a')
      await cluster.run(0.3)
      sleeper.process.pause()
      await cluster.until('another leads', () => {
        const leader = cluster.leader()
        return leader !== null && leader !== sleeper && (leader.shard(1)?.slots ?? 0) > 0
      })
      const next = await cluster.served()
      const writer = await cluster.client(next.name)
      await cluster.wait(writer.open())
      const value = `after ${sleepMs}`
      expect(written(await cluster.wait(writer.set('a', value)))).toBe(true)
      // A read that began after the write waits behind those answers.
      const late = reader.get('a')
      await cluster.run(sleepMs)
      sleeper.process.resume()
      await cluster.wait(before)
      for (const read of [late, reader.get('a')]) {
        const reply = await cluster.wait(read)
        expect(reply.type === 'refused' ? value : valueIn(reply)).toBe(value)
      }
    }
    expect(old.saw('halted')).toEqual([])
  })
})
