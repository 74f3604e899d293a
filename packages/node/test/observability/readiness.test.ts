// What a node reports of its readiness, and its measures.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import type { Machine } from '../support/machine.ts'
import { TRANSFER_MS_MAX } from '../../src/replication/group/transfer-tracker.ts'
import { type ReadinessReplica, type ReadinessInfo, readinessOf } from '../../src/observability/readiness.ts'

const failing = (machine: Machine): string[] =>
  (machine.node?.readiness() ?? []).filter(({ ok }) => !ok).map(({ name, detail }) => `${name}: ${detail}`)
const isReady = (machine: Machine): boolean => machine.node !== null && failing(machine).length === 0

const TRANSFERRING = 'its leadership is being transferred'

afterEach(() => vi.restoreAllMocks())

describe('readiness', () => {
  it('a node is ready once all its groups have leaders, is unready while isolated, and becomes ready again', async () => {
    const cluster = new TestCluster()
    cluster.start()
    const [first] = cluster.machines
    if (first === undefined) throw new Error('no machines')
    await cluster.until('the first one runs', () => first.started)
    expect(failing(first)).toContain('cluster: has not joined a cluster yet')
    await cluster.until('all are ready', () => cluster.machines.every(isReady))
    expect(first.node?.readiness().map(({ name }) => name)).toEqual(
      expect.arrayContaining(['running', 'storage', 'cluster', 'map', 'meta group', 'shard 1']),
    )
    cluster.isolate(first.name)
    await cluster.until('alone it hears no leader', () =>
      failing(first).includes('shard 1: no contact with a leader'),
    )
    cluster.heal()
    await cluster.until('it is ready again', () => isReady(first))
  })

  it('a node becomes unready as soon as it is asked to stop, before it transfers leadership', async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    await cluster.until('it is ready', () => isReady(leader))
    const stopping = leader.node?.stop()
    expect(failing(leader)).toEqual(['running: stopping'])
    expect(leader.shard(1)?.role).toBe('leader')
    await cluster.wait(Promise.resolve(stopping))
    expect(failing(leader)).toEqual(['running: stopping'])
  })

  it('a node without replicas is unready while it cannot reach any peer', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'] })
    await cluster.formed()
    const idle = cluster.machines.find((one) => one.shard(0) === null && one.shard(1) === null)
    const joined = idle ?? cluster.join('n5')
    await cluster.until('it is ready', () => isReady(joined))
    cluster.isolate(joined.name)
    await cluster.until('it is not', () => !isReady(joined))
    expect(failing(joined)).toEqual(['peers: cannot reach any other node'])
    cluster.heal()
    await cluster.until('it is ready again', () => isReady(joined))
  })

  it.each([0, 1])('all nodes stay ready while the leadership of group %i is transferred', async (group) => {
    const cluster = new TestCluster()
    await cluster.formed()
    await cluster.until('all are ready', () => cluster.machines.every(isReady))
    await cluster.run(TRANSFER_MS_MAX)
    const old = cluster.leader(group)
    expect(old?.node?.transferLeadership(group)).toBe(true)
    const [failures, details] = [new Set<string>(), new Set<string>()]
    await cluster.until('all nodes know the new leader', () => {
      for (const why of cluster.machines.flatMap(failing)) failures.add(why)
      const now = cluster.machines.flatMap(({ node }) => node?.readiness() ?? []).map(({ detail }) => detail)
      for (const detail of now) details.add(detail)
      return old?.shard(group)?.role === 'follower' && !now.includes(TRANSFERRING)
    })
    expect([...failures]).toEqual([])
    expect(details).toContain(TRANSFERRING)
  })

  it('a node stops being ready if a transfer of leadership produces no leader', async () => {
    const cluster = new TestCluster()
    const old = await cluster.formed()
    await cluster.until('all are ready', () => cluster.machines.every(isReady))
    old.node?.transferLeadership(1)
    await cluster.until('the leader has stepped down', () => old.shard(1)?.role === 'follower')
    cluster.isolate(old.name)
    expect(failing(old)).toEqual([])
    await cluster.run(TRANSFER_MS_MAX)
    expect(failing(old)).toContain('shard 1: no contact with a leader')
  })

  it('a leader that loses its quorum stops being ready as soon as it steps down', async () => {
    const cluster = new TestCluster()
    const old = await cluster.formed()
    await cluster.run(TRANSFER_MS_MAX)
    cluster.isolate(old.name)
    await cluster.until('the leader has stepped down', () => old.shard(1)?.role !== 'leader')
    expect(failing(old)).toContain('shard 1: no contact with a leader')
  })

  it('a transfer of leadership does not excuse a replica that has stopped or has never caught up', () => {
    const leaderless: ReadinessReplica = { ...replica, raft: { ...replica.raft, leader: null } }
    const during = { isTransferring: () => true, replicaOf: () => leaderless }
    expect(wrong(during)).toEqual([])
    expect(wrong({ ...during, hasCaughtUp: () => false })).toEqual(['shard 1: no contact with a leader'])
    expect(wrong({ ...during, replicaOf: () => ({ ...leaderless, condition: 'stopped' }) })).toEqual([
      'shard 1: stopped',
    ])
  })

  const replica: ReadinessReplica = {
    group: 1,
    condition: 'live',
    reason: null,
    raft: { role: 'follower', leader: 2, servesReads: false },
  }
  const facts: ReadinessInfo = {
    lowOnSpace: false,
    isDeclining: () => false,
    mayLead: true,
    certificates: [],
    clusterId: 'c',
    dirId: 'd',
    map: null,
    tooOld: null,
    isRedisClosed: false,
    isReachable: () => true,
    replicaOf: () => replica,
    hasCaughtUp: () => true,
    isTransferring: () => false,
    quarantined: [],
    isFilling: false,
    isArriving: () => false,
    missing: () => [],
  }
  const map = {
    clusterId: 'c',
    epoch: 7,
    nodes: [],
    nextIncarnation: 9,
    leaving: [],
    removed: [],
    groups: [{ group: 1, replicas: [{ node: 'd', incarnation: 3 }], founders: [], foundedAt: 1 }],
    slots: new Uint32Array(0),
  } as unknown as NonNullable<ReadinessInfo['map']>
  const wrong = (change: Partial<ReadinessInfo>): string[] =>
    readinessOf({ ...facts, map, ...change })
      .filter(({ ok }) => !ok)
      .map(({ name, detail }) => `${name}: ${detail}`)

  it('a new node that reaches no peer is unready while its only replica is being copied to it', () => {
    expect(wrong({ isFilling: true, isArriving: () => true, isReachable: () => false })).toEqual([
      'peers: cannot reach any other node',
    ])
  })

  it('a new node with a complete replica waits for missing copies even if it reaches no peer', () => {
    const missing: ReadinessInfo['missing'] = () => [{ group: 2, absent: [], prospect: 'noMajority' }]
    expect(wrong({ isFilling: true, isReachable: () => false, missing })).toEqual([
      'copies: shard 2 has too few copies: copying cannot start until a majority of their nodes is back',
    ])
  })

  it('each reason for being unready has its own line in the readiness report', () => {
    expect(wrong({})).toEqual([])
    expect(wrong({ lowOnSpace: true })).toEqual(['storage: low on space: writes are refused'])
    expect(wrong({ hasCaughtUp: () => false })).toEqual(['shard 1: still applying its log'])
    expect(wrong({ tooOld: [] })).toEqual(['level: waits until the cluster has level 16'])
    expect(wrong({ isRedisClosed: true })).toEqual([expect.stringMatching(/^redis: .* --standalone on$/)])
    expect(wrong({ mayLead: false })).toEqual(['storage: a disk write or sync is stalled'])
    expect(wrong({ map: null, clusterId: null })).toHaveLength(3)
    expect(wrong({ replicaOf: () => undefined })).toEqual(['shard 1: not up yet'])
    expect(wrong({ replicaOf: () => undefined, quarantined: [{ group: 1, reason: 'rotten' }] })).toEqual([
      'shard 1: condemned: rotten',
    ])
    expect(wrong({ replicaOf: () => ({ ...replica, condition: 'stopped', reason: 'E' }) })).toEqual([
      'shard 1: stopped: E',
    ])
    const elected = { role: 'leader', leader: 3, servesReads: false } as const
    expect(wrong({ replicaOf: () => ({ ...replica, raft: elected }) })).toEqual([
      'shard 1: elected, not serving yet',
    ])
  })
})

describe('readiness with a dead node', () => {
  const settings = { replaceAfterMs: 5_000 }
  const copies = (machine: Machine): string | undefined =>
    machine.node?.readiness().find(({ name }) => name === 'copies')?.detail

  it('nodes that have their copies stay ready while they take over the copies of a dead node', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 4, settings })
    await cluster.formed()
    await cluster.until('all are ready', () => cluster.machines.every(isReady))
    const [dead, ...others] = cluster.followers(0)
    if (dead === undefined) throw new Error('nobody follows')
    dead.crash({ powerLoss: false })
    for (const group of [1, 2, 3, 4]) await cluster.served(group)
    await cluster.until('its leaders have successors', () => others.every(isReady), 5_000)
    const unready = new Set<string>()
    await cluster.until('all shards have three copies', () => {
      for (const other of others) for (const why of failing(other)) unready.add(why)
      return others.every((other) => [1, 2, 3, 4].every((group) => other.shard(group)?.role !== undefined))
    })
    expect([...unready]).toEqual([])
  })

  it('a new node is unready until it has the copies of a dead node, and names that node', async () => {
    const cluster = new TestCluster({ settings })
    await cluster.formed()
    const dead = cluster.followers(1).find((one) => one !== cluster.leader(0))
    dead?.crash({ powerLoss: false })
    const added = cluster.join('n4')
    await cluster.until('it is in the map', () => copies(added) !== undefined)
    await cluster.run(1_000)
    expect(copies(added)).toBe(
      `the meta group, shard 1 have too few copies while ${dead?.name} is unreachable: a new copy is pending or in progress`,
    )
    await cluster.until('it is ready', () => isReady(added), 30_000)
    expect(added.shard(1)?.voters).toContain('n4')
  })

  it('a new node is ready at once if automatic replacement is off, and reports why no copies will come', async () => {
    const cluster = new TestCluster()
    await cluster.formed()
    cluster.followers(1)[0]?.crash({ powerLoss: false })
    const added = cluster.join('n4')
    await cluster.until('it is ready', () => isReady(added), 3_000)
    expect(copies(added)).toMatch(
      /too few copies while n\d is unreachable: copies are not replaced automatically because --replace-after is 0$/,
    )
  })
})

describe('added nodes', () => {
  it('a node added to a healthy cluster is ready at once, and then gets its share of the shards', async () => {
    const cluster = new TestCluster({ shards: 4, settings: { replaceAfterMs: 5_000 } })
    await cluster.formed()
    const added = cluster.join('n4')
    await cluster.until('it is ready', () => isReady(added), 3_000)
    await cluster.until('it has its share', () => (added.status()?.shards.length ?? 0) >= 3)
    expect(failing(added)).toEqual([])
  })

  it('a second node is ready without any copies, so that a third node can be added', async () => {
    const cluster = new TestCluster({ names: ['n1'], settings: { replaceAfterMs: 5_000 } })
    await cluster.formed()
    const second = cluster.join('n2')
    await cluster.until('it is ready', () => isReady(second), 3_000)
    expect(second.shard(1)).toBe(null)
    const third = cluster.join('n3')
    await cluster.until('both have copies', () =>
      [second, third].every((one) => isReady(one) && one.shard(1) !== null),
    )
  })
})

describe('the metrics of a node', () => {
  it('measures() is null before the start, and then counts requests, operations, connections and syncs', async () => {
    const cluster = new TestCluster()
    const leader = await cluster.formed()
    const client = await cluster.client(leader.name)
    await cluster.wait(client.open())
    await cluster.wait(client.set('k', 'value'))
    await cluster.wait(client.get('k'))
    await cluster.wait(client.get('none'))
    const [follower] = cluster.followers()
    const elsewhere = await cluster.client(follower?.name ?? '')
    await cluster.wait(elsewhere.get('k'))

    const measures = leader.node?.measures()
    expect(measures?.clients.connections).toBe(1)
    // Opening a session counts as a write.
    expect(measures?.clients.operations).toEqual({ read: 2, write: 2 })
    expect(measures?.clients.requests).toEqual([
      { kind: 'read', outcome: 'answered', count: 2 },
      { kind: 'write', outcome: 'answered', count: 2 },
      // A client that does not know the log clock yet asks with 0, is refused and learns the time.
      { kind: 'write', outcome: 'LATE', count: 1 },
    ])
    expect(follower?.node?.measures()?.clients.requests).toContainEqual({
      kind: 'read',
      outcome: 'NOT_LEADER',
      count: 1,
    })
    const { counts = [], sumMs = -1 } = measures?.log.durations ?? {}
    // A sync that is under way is not counted yet.
    const syncs = measures?.log.syncs ?? 0
    expect(syncs - counts.reduce((sum, count) => sum + count, 0)).toBeOneOf([0, 1])
    expect(syncs).toBeGreaterThan(0)
    expect(sumMs).toBeGreaterThanOrEqual(0)
    expect(measures?.shards.find(({ group }) => group === 1)).toMatchObject({
      role: 'leader',
      state: 'live',
      leaderKnown: true,
      keys: 1,
      bytes: expect.toSatisfy((bytes: number) => bytes > 6) as number,
    })
    expect(measures?.peers.map(({ name }) => name)).toHaveLength(cluster.machines.length - 1)
  })

  it('measures() reports missing copies, including those of shards that other nodes host', async () => {
    const cluster = new TestCluster({ names: ['n1', 'n2', 'n3', 'n4'], shards: 4 })
    await cluster.formed()
    const counts = (name: string): number[] =>
      (cluster.machine(name).node?.measures()?.copiesMissing ?? []).map(({ count }) => count)
    await cluster.until('all are heard', () => counts('n1').join() === '0,0,0,0,0')
    const hosted = (cluster.machine('n2').status()?.shards ?? []).map(({ group }) => group)
    cluster.machine('n2').crash({ powerLoss: false })
    await cluster.until('it is missed', () => counts('n1').some((count) => count > 0))
    expect(counts('n1')).toEqual([0, 1, 2, 3, 4].map((group) => (hosted.includes(group) ? 1 : 0)))
  })
})
