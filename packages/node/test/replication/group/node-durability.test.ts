// What a node says only once it is on disk, and what it does when the disk fails or fills.
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { ClientReply } from '@quorate/protocol'
import { codeOf, type TestClient, valueIn, written } from '../../support/test-client.ts'
import { Writer } from '../../support/writer.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

async function leaderWithClient(cluster: TestCluster): Promise<TestClient> {
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  return client
}

describe('acknowledgement', () => {
  it('B11: a single node acknowledges a write only after its own sync, and the write survives a power loss', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const machine = cluster.machine('n1')
    const client = await leaderWithClient(cluster)
    machine.disk.syncLatencyMs = [400, 400]
    const requested = cluster.time.nowMs
    expect(written(await cluster.wait(client.set('a', '1')))).toBe(true)
    expect(cluster.time.nowMs - requested).toBeGreaterThanOrEqual(400)
    let early: ClientReply | null = null
    void client.set('b', '2').then((reply) => {
      early = reply
    })
    await cluster.run(300)
    expect(early).toBe(null)
    machine.crash({ powerLoss: true })
    machine.disk.syncLatencyMs = [0.2, 2]
    machine.start()
    await cluster.served()
    const again = await cluster.client('n1')
    expect(valueIn(await cluster.wait(again.get('a')))).toBe('1')
  })

  it('D10: a single node serves its acknowledged writes after every restart, with and without checkpoints', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const machine = cluster.machine('n1')
    let client = await leaderWithClient(cluster)
    for (let round = 0; round < 4; round += 1) {
      expect(written(await cluster.wait(client.set('a', `${round}`)))).toBe(true)
      if (round % 2 === 1) await cluster.run(700)
      machine.crash({ powerLoss: round > 1 })
      machine.start()
      await cluster.served()
      client = await cluster.client('n1')
      expect(valueIn(await cluster.wait(client.get('a')))).toBe(`${round}`)
      await cluster.wait(client.open())
    }
  })

  it('D8: a node that is replaying its log answers no read from the partly replayed state', async () => {
    const cluster = new TestCluster({
      names: ['n1'],
      settings: { checkpointMsMin: 60_000, checkpointMsMax: 60_000 },
    })
    const machine = cluster.machine('n1')
    let client = await leaderWithClient(cluster)
    for (let round = 1; round <= 150; round += 1) {
      expect(written(await cluster.wait(client.set('a', `${round}`)))).toBe(true)
      if (round % 50 !== 0) continue
      machine.crash({ powerLoss: round === 100 })
      machine.start()
      do client = await cluster.client('n1')
      while (!client.greeted)
      const seen = new Set<string>()
      await cluster.until('a read is answered', () => {
        void client.get('a').then((reply) => {
          seen.add(reply.type === 'answers' ? String(valueIn(reply)) : codeOf(reply))
        })
        return [...seen].some((one) => !one.startsWith('refused'))
      })
      seen.delete('refused NOT_LEADER')
      expect([...seen]).toEqual([`${round}`])
      await cluster.wait(client.open())
    }
  })

  it('G5: a write is not acknowledged until every disk that its quorum needs has synced', async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    const leader = await cluster.served()
    const [away] = cluster.followers()
    away?.crash({ powerLoss: false })
    leader.disk.syncLatencyMs = [900, 900]
    const requested = cluster.time.nowMs
    expect(written(await cluster.wait(client.set('a', '1')))).toBe(true)
    expect(cluster.time.nowMs - requested).toBeGreaterThanOrEqual(900)
  })
})

describe('a disk that fails', () => {
  it('G4: a failed sync halts the node, which sends no more replies and reports the halt', async () => {
    const cluster = new TestCluster()
    const client = await leaderWithClient(cluster)
    const leader = await cluster.served()
    leader.disk.failNext('sync', 1, 'EIO')
    const before = client.requested.size
    void client.set('a', '1')
    await cluster.until('the node halted', () => leader.halted !== null)
    expect(leader.halted?.message).toContain('EIO')
    await cluster.until('its clients hear of it', () => client.closed !== null)
    expect([...client.replies.values()].flat().filter((reply) => reply.requestId > before)).toEqual([])
    await cluster.until('another leads', () => cluster.leader() !== null && cluster.leader() !== leader)
    expect(leader.node?.status().state).toBe('halted')
  })

  it('G4: a sync that fails during recovery makes the start reject', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const machine = cluster.machine('n1')
    const client = await leaderWithClient(cluster)
    await cluster.wait(client.set('a', '1'))
    let failed = 0
    for (let nth = 1; nth <= 12; nth += 1) {
      if (machine.process.alive) machine.crash({ powerLoss: false })
      machine.disk.failNext('sync', nth, 'EIO')
      machine.start()
      await cluster.until('it is up or not', () => machine.started || machine.refused !== null)
      if (machine.refused !== null) failed += 1
    }
    expect(failed).toBeGreaterThan(2)
  })

  it('G3: a failed checkpoint of the state store halts the node', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    const machine = cluster.machine('n1')
    const client = await leaderWithClient(cluster)
    machine.states.failWrite('/data/state', 1)
    await cluster.wait(client.set('a', '1'))
    await cluster.until('the node halted', () => machine.halted !== null)
    machine.crash({ powerLoss: true })
    machine.start()
    await cluster.served()
    const again = await cluster.client('n1')
    expect(valueIn(await cluster.wait(again.get('a')))).toBe('1')
  })
})

describe('a slow disk at the leader', () => {
  it("a leader whose disk is slower than its followers' disks still checkpoints and compacts its log", async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    const writer = new Writer(cluster, 1, { pauseMs: 1 })
    writer.start()
    leader.disk.syncLatencyMs = [20, 20]
    await cluster.run(100)
    const { lastIndex = 0 } = leader.shard(1) ?? {}
    await cluster.until('its log begins later', () => (leader.shard(1)?.firstIndex ?? 0) > lastIndex, 3_000)
    expect(cluster.leader()).toBe(leader)
    await writer.stop()
  })
})

describe('a disk that is nearly full (G10)', () => {
  const SMALL_DISK = 100 * 1024 * 1024
  const small = (cluster: TestCluster): void => {
    for (const { disk } of cluster.machines) disk.capacityBytes = SMALL_DISK
  }

  it('a node with a nearly full disk refuses sets as DISK_FULL, serves deletes and reads, and recovers with more space', async () => {
    const cluster = new TestCluster({ names: ['n1'] })
    small(cluster)
    const client = await leaderWithClient(cluster)
    const { disk, node } = cluster.machine('n1')
    await cluster.wait(client.set('a', '1'))
    await cluster.wait(client.set('b', '2'))
    disk.capacityBytes = disk.usedBytes + 100 * 1024
    await cluster.run(1_200)
    expect(node?.status().lowOnSpace).toBe(true)
    expect(codeOf(await cluster.wait(client.set('c', '3')))).toBe('refused DISK_FULL')
    expect(valueIn(await cluster.wait(client.get('a')))).toBe('1')
    expect(written(await cluster.wait(client.del('a')))).toBe(true)
    expect(valueIn(await cluster.wait(client.get('a')))).toBe(null)
    disk.capacityBytes = SMALL_DISK
    await cluster.run(1_200)
    expect(written(await cluster.wait(client.set('d', '4')))).toBe(true)
    expect(valueIn(await cluster.wait(client.get('c')))).toBe(null)
  })

  it('a node whose log filled the disk accepts writes again as soon as a checkpoint lets it compact the log', async () => {
    const cluster = new TestCluster({
      names: ['n1'],
      settings: {
        checkpointLogBytes: Number.MAX_SAFE_INTEGER,
        checkpointMsMin: 2_000,
        checkpointMsMax: 2_000,
      },
    })
    small(cluster)
    const client = await leaderWithClient(cluster)
    const { disk } = cluster.machine('n1')
    // Three eighths are kept free. Segments have 64 KiB, and one of them is always in stock.
    disk.capacityBytes = disk.usedBytes + (SMALL_DISK / 8) * 3 + 1_200_000
    const set = async (): Promise<string> => codeOf(await cluster.wait(client.set('a', '.'.repeat(8_000))))
    let last = await set()
    for (let sets = 0; sets < 200 && last === 'answers'; sets += 1) last = await set()
    expect(last).toBe('refused DISK_FULL')
    await cluster.run(5_000)
    expect(await set()).toBe('answers')
  })

  it("a leader refuses sets while both followers' disks are nearly full, and resumes when one follower has space", async () => {
    const cluster = new TestCluster()
    small(cluster)
    const client = await leaderWithClient(cluster)
    expect(written(await cluster.wait(client.set('a', '1')))).toBe(true)
    const leader = cluster.leader()
    const [one, other] = cluster.followers().map(({ disk }) => disk)
    if (one === undefined || other === undefined) throw new Error('no followers')
    await cluster.fill(one)
    expect(written(await cluster.wait(client.set('a', '2')))).toBe(true)
    await cluster.fill(other)
    expect(cluster.leader()).toBe(leader)
    expect(codeOf(await cluster.wait(client.set('b', '3')))).toBe('refused DISK_FULL')
    expect(valueIn(await cluster.wait(client.get('a')))).toBe('2')
    expect(written(await cluster.wait(client.del('a')))).toBe(true)
    one.capacityBytes = SMALL_DISK
    await cluster.run(1_200)
    expect(written(await cluster.wait(client.set('c', '4')))).toBe(true)
    expect(valueIn(await cluster.wait(client.get('b')))).toBe(null)
  })

  it("a node keeps running if its disk is too full to record a peer's run id", async () => {
    const cluster = new TestCluster()
    small(cluster)
    await cluster.formed()
    const [full, peer] = cluster.followers()
    if (full === undefined || peer === undefined) throw new Error('no followers')
    await cluster.run(2_000)
    full.disk.capacityBytes = full.disk.usedBytes
    peer.crash({ powerLoss: false })
    peer.start()
    await cluster.run(500)
    expect(full.halted).toBe(null)
  })

  it('a leader whose disk is nearly full transfers leadership to a node with space', async () => {
    const cluster = new TestCluster()
    small(cluster)
    const full = await cluster.formed()
    full.disk.capacityBytes = full.disk.usedBytes + 100 * 1024
    await cluster.until('another leads', () => cluster.leader() !== null && cluster.leader() !== full)
    await cluster.run(3_000)
    expect(cluster.leader()).not.toBe(full)
    expect(full.halted).toBe(null)
  })
})
