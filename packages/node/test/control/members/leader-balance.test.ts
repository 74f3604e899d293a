// Leaderships are spread by transfers: the plan converges, never hands back, and ends within one if placement is even.
import { describe, expect, it, vi } from 'vitest'
import { noPlan } from '@quorate/cluster'
import type { PeerFrame } from '@quorate/protocol'
import { TestBalancer } from '../../support/balancer.ts'
import { IdleDetector } from '../../../src/replication/heartbeat/idle-detector.ts'
import type { HostedReplica } from '../../../src/control/hosting/host-replica.ts'
import { TestCluster } from '../../support/cluster.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 120_000 })

it('a node that is behind with applying does not announce its leader count, so it is handed no leadership', () => {
  const said: PeerFrame[] = []
  const replica = { group: 1, isLeader: false, isBehind: true }
  let now = 0
  let passes = 0
  const idleness = new IdleDetector()
  const balancer = new TestBalancer({
    self: 'n1',
    settings: { balanceLeadersMs: 100 },
    now: () => now,
    random: { next: () => 0.5 },
    effort: undefined,
    starvation: { graceMs: 0 },
    map: { map: null, node: () => null, nodeOf: () => null, changeOf: () => null, incarnationAt: () => null },
    plan: { record: noPlan, isDrained: () => false },
    replicas: {
      get: () => undefined,
      all: () => {
        passes += 1
        return [{ replica } as unknown as HostedReplica]
      },
    },
    idleness,
    pairs: { broadcastLater: (frame) => said.push(frame) },
  })
  const poll = (): number => {
    now += 200
    balancer.tick()
    return said.length
  }
  expect([poll(), poll()]).toEqual([0, 0])
  replica.isBehind = false
  idleness.recordActivity()
  expect([poll(), poll()]).toEqual([1, 2])
  // The balancer does not look again while nothing happens, as there may be a thousand replicas.
  expect(passes).toBe(2)
})

it.each([
  { inFlight: 0, lacks: 0, isSuccessor: true },
  { inFlight: 0, lacks: 1, isSuccessor: false },
  { inFlight: 8, lacks: 8, isSuccessor: true },
  { inFlight: 8, lacks: 9, isSuccessor: false },
])(
  'with $inFlight entries in flight, may a follower that lacks $lacks committed ones take over: $isSuccessor',
  ({ inFlight, lacks, isSuccessor }) => {
    const raft = {
      configuration: { voters: [1, 2], outgoing: [] },
      servesReads: true,
      commitIndex: 100,
      lastIndex: 100 + inFlight,
      matchIndexOf: () => 100 - lacks,
    }
    const replica = { group: 1, incarnation: 1, isLeader: true, raft, transferTo: vi.fn<() => void>() }
    let now = 0
    const balancer = new TestBalancer({
      self: 'n1',
      settings: { balanceLeadersMs: 100 },
      now: () => now,
      random: { next: () => 0.5 },
      starvation: { graceMs: 0 },
      map: { node: () => null, nodeOf: () => 'n2', changeOf: () => null, incarnationAt: () => 2 },
      plan: { record: noPlan, isDrained: (node) => node === 'n1' },
      replicas: { get: () => ({ replica }), all: () => [{ replica }] },
      idleness: new IdleDetector(),
      pairs: {},
    })
    for (; now < 5_000; now += 100) {
      balancer.loads.received('n2', 1, { leads: 0, time: null })
      balancer.tick()
    }
    expect(replica.transferTo.mock.calls.length > 0).toBe(isSuccessor)
  },
)

describe('the leaders of a cluster', () => {
  const leads = (cluster: TestCluster): number[] =>
    cluster.machines.map(
      (machine) =>
        machine.status()?.shards.filter((shard) => shard.group > 0 && shard.role === 'leader').length ?? 0,
    )

  it.each([1, 2, 3])('the leaders of a new cluster begin on its first node (seed %i)', async (seed) => {
    const cluster = new TestCluster({ shards: 8, seed, settings: { balanceLeadersMs: 500 } })
    await cluster.formed()
    expect(leads(cluster)).toEqual([8, 0, 0])
  })

  it.each([{ balanceLeadersMs: 0 }, { balanceLeadersMs: 500, randomFirstLeaders: true }])(
    'the leaders of a new cluster begin on several nodes with %o',
    async (settings) => {
      const cluster = new TestCluster({ shards: 16, settings })
      await cluster.formed()
      expect(Math.max(...leads(cluster))).toBeLessThan(16)
    },
  )

  it('leaders are spread evenly, then stay in place, and return to a node that was down', async () => {
    const cluster = new TestCluster({ shards: 6, settings: { balanceLeadersMs: 200 } })
    cluster.start()
    const even = (): boolean => leads(cluster).join() === '2,2,2'
    await cluster.until('leaders are spread', even, 60_000)
    const terms = (): string =>
      cluster.machines
        .map((one) =>
          one
            .status()
            ?.shards.map((shard) => shard.term)
            .join(),
        )
        .join()
    const before = terms()
    await cluster.run(3_000)
    expect(terms()).toBe(before)
    const [away] = cluster.machines
    away?.crash({ powerLoss: false })
    await cluster.until('the others lead everything', () => leads(cluster).join() === '0,3,3', 60_000)
    // By now every earlier attempt with this node is over, so only its return counts.
    await cluster.run(15_000)
    away?.start()
    const backAt = cluster.time.nowMs
    await cluster.until('it leads again', () => (leads(cluster)[0] ?? 0) > 0, 60_000)
    // The node is handed nothing within twenty looks of 200 ms.
    expect(cluster.time.nowMs - backAt).toBeGreaterThanOrEqual(4_000)
    await cluster.until('it leads its share again', even, 60_000)
  })

  it('leaders gather on one node while nodes are idle, and spread when that node is saturated', async () => {
    let fraction = 0.05
    const cluster = new TestCluster({
      shards: 6,
      settings: { balanceLeadersMs: 200 },
      // The work is where the leaders are. A status asks how busy its node is, so this reads the node's measures instead.
      busy: (name) => {
        const shards = cluster.machine(name).node?.measures()?.shards ?? []
        return (shards.filter(({ group, role }) => group > 0 && role === 'leader').length / 6) * fraction
      },
    })
    cluster.start()
    await cluster.until('one node leads all', () => leads(cluster).includes(6), 60_000)
    await cluster.run(10_000)
    expect(leads(cluster)).toContain(6)
    const isShared = (): boolean => {
      const counts = leads(cluster)
      return Math.max(...counts) <= 3 && counts.reduce((sum, count) => sum + count) === 6
    }
    fraction = 1
    await cluster.until('another one helps', () => isShared(), 120_000)
    // No node is busy any more, and none has time for the work of two.
    await cluster.run(70_000)
    expect(isShared(), leads(cluster).join()).toBe(true)
  })

  it('leaders are not moved if balanceLeadersMs is 0', async () => {
    const cluster = new TestCluster({ shards: 4, settings: { balanceLeadersMs: 0 } })
    cluster.start()
    await cluster.until('all are led', () => leads(cluster).reduce((a, b) => a + b, 0) === 4)
    cluster.machine('n1').crash({ powerLoss: false })
    await cluster.until('the others lead', () => leads(cluster).reduce((a, b) => a + b, 0) === 4)
    cluster.machine('n1').start()
    await cluster.run(5_000)
    expect(leads(cluster)[0]).toBe(0)
  })
})
