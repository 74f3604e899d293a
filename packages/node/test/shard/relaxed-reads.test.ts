// Every reason for which a leader does not answer by its lease, and a replica does not answer from its own data.
import { defaultRedisSettings, type Answer, type ErrorCode } from '@quorate/protocol'
import type { ReadStep, ShardState } from '@quorate/state-machine'
import { describe, expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import type { ReadRequest } from '../../src/base/requests.ts'
import type { Replica } from '../../src/replication/group/replica.ts'
import { Shard, type ShardDeps } from '../../src/shard/shard.ts'
import type { StateHashes } from '../../src/replication/group/state-hashes.ts'
import { bareNearClients } from '../support/near-clients.ts'
import { noWatches } from '../support/no-watches.ts'

const NOW = 10_000
const LEADER_TIME = 900

/** One shard; the test sets its replica, state and host. */
class World {
  now = NOW
  isLeader = true
  condition = 'live'
  commitIndex = 7
  appliedIndex = 7
  clock = 500
  leaderTime = LEADER_TIME
  /** When the newest heartbeat left that a quorum has confirmed. */
  confirmedSentAt: number | null = NOW - 10
  leaseUntil = NOW + 65
  voidedAt = NOW - 1_000
  age: number | null = 30
  hasCaughtUp = true
  isDeclining = false
  leader: number | null = 1
  /** Called when the leader catches up with missed confirmations. */
  missed: () => void = () => {}
  /** Called when the replica applies what was committed in this turn. */
  applying: () => void = () => {}
  /** If set, rows have to be fetched, and this is called meanwhile. */
  fetching: (() => void) | null = null
  readonly evaluated: { readonly t: number; readonly appliedIndex: number }[] = []
  /** How many rounds were asked for. */
  rounds = 0
  wantsHeartbeats = false
  readonly shard: Shard = shardOf(this)

  evaluate(t: number): ReadStep {
    this.evaluated.push({ t, appliedIndex: this.appliedIndex })
    return { type: 'answers', answers: [] }
  }
}

function shardOf(world: World): Shard {
  const state = {
    flushes: { isEmpty: true },
    get appliedIndex() {
      return world.appliedIndex
    },
    get clock() {
      return world.clock
    },
    earliestDeadline: null,
    eviction: { setUsage: () => {} },
    beginRead: (_: unknown, t: number): ReadStep =>
      world.fetching === null ? world.evaluate(t) : { type: 'fetch', ticket: {} as never, rows: [] },
    completeRead: (): ReadStep => world.evaluate(world.clock),
  }
  const replica = {
    group: 1,
    generation: 1,
    state,
    get condition() {
      return world.condition
    },
    get isLeader() {
      return world.isLeader
    },
    leaderTime: () => world.leaderTime,
    catchUp: () => world.missed(),
    apply: { flush: () => world.applying() },
    raft: {
      get leader() {
        return world.leader
      },
      get commitIndex() {
        return world.commitIndex
      },
      confirmedSentAt: () => world.confirmedSentAt,
      leaseUntil: () => world.leaseUntil,
    },
    step: () => {},
  }
  const host = {
    redisSettings: () => defaultRedisSettings,
    planEpoch: () => 0,
    now: () => world.now,
    quiet: {
      leaseVoidedAt: () => world.voidedAt,
      requestHeartbeats: () => (world.wantsHeartbeats = true),
      staleAge: () => world.age,
      hasCaughtUp: () => world.hasCaughtUp,
    },
    followerSpace: { isDeclining: () => world.isDeclining },
    rounds: { next: 1, wait: () => {} },
    turn: {
      at: () => {
        world.rounds += 1
      },
    },
    map: { bytesMax: 0 },
    store: {
      getMany: () => {
        world.fetching?.()
        return Promise.resolve([])
      },
    },
  }
  return new Shard(
    host as unknown as ReplicaHost,
    replica as unknown as Replica<ShardState>,
    {} as unknown as StateHashes,
    { nearClients: bareNearClients(), watches: noWatches } as ShardDeps,
  )
}

interface Heard extends ReadRequest {
  readonly heard: (ErrorCode | { readonly age: number | null | undefined })[]
}

function read(): Heard {
  const heard: Heard['heard'] = []
  return {
    keys: [new Uint8Array([1])],
    heard,
    answers: (_: readonly Answer[], age) => void heard.push({ age }),
    refused: (code) => void heard.push(code),
  }
}

describe('a lease read', () => {
  const lease = (world: World): Heard => {
    const one = read()
    world.shard.relaxedRead(one, { consistency: 'lease' })
    return one
  }

  it("a lease read is answered at once at the leader's time while the lease holds, without a heartbeat round", () => {
    const world = new World()
    expect(lease(world).heard).toEqual([{ age: undefined }])
    expect(world.evaluated).toEqual([{ t: LEADER_TIME, appliedIndex: 7 }])
    expect(world.rounds).toBe(0)
  })

  it.each<[string, (world: World) => void]>([
    ['has expired', (world) => (world.leaseUntil = world.now)],
    ['never began (D1: no entry of the term is committed)', (world) => (world.confirmedSentAt = null)],
    ['ended with a transfer (D5)', (world) => (world.leaseUntil = 0)],
    [
      'rests on a heartbeat from before a stall (D6)',
      (world) => (world.voidedAt = world.confirmedSentAt ?? 0),
    ],
    ['expired while the process was paused (D6)', (world) => (world.now = world.leaseUntil + 10_000)],
  ])('a lease read waits for a round of confirmations if the lease %s', (_, change) => {
    const world = new World()
    change(world)
    expect(lease(world).heard).toEqual([])
    expect(world.evaluated).toEqual([])
    expect([world.rounds, world.wantsHeartbeats]).toEqual([1, true])
  })

  it("a lease read first processes a quiesced leader's pending confirmations, and is refused if they depose it", () => {
    const quiet = new World()
    quiet.confirmedSentAt = null
    quiet.missed = () => (quiet.confirmedSentAt = NOW - 5)
    expect(lease(quiet).heard).toEqual([{ age: undefined }])
    const deposed = new World()
    deposed.missed = () => (deposed.isLeader = false)
    expect(lease(deposed).heard).toEqual(['NOT_LEADER'])
    expect(deposed.evaluated).toEqual([])
  })

  it('a lease read waits until the commit index at its arrival is applied, and is evaluated at its arrival time', () => {
    const world = new World()
    world.commitIndex = 9
    const one = lease(world)
    // By now the lease is over, and another node may lead, whose time is behind. The time of the read was settled when it came.
    world.leaseUntil = 0
    world.leaderTime += 1_000
    world.appliedIndex = 8
    world.shard.appliedUpTo()
    expect(one.heard).toEqual([])
    world.appliedIndex = 9
    world.shard.appliedUpTo()
    world.shard.appliedUpTo()
    expect(one.heard).toEqual([{ age: undefined }])
    expect(world.evaluated).toEqual([{ t: LEADER_TIME, appliedIndex: 9 }])
  })

  it('a waiting lease read is refused when leadership ends, and later lease reads are refused at once', () => {
    const world = new World()
    world.commitIndex = 9
    const one = lease(world)
    world.isLeader = false
    world.shard.roleChanged()
    world.appliedIndex = 9
    world.shard.appliedUpTo()
    expect(one.heard).toEqual(['NOT_LEADER'])
    expect(lease(world).heard).toEqual(['NOT_LEADER'])
    world.condition = 'stopped'
    expect(lease(world).heard).toEqual(['REPLICA_STOPPED'])
    expect(world.evaluated).toEqual([])
  })

  it('a lease read is refused if 4,096 reads are already waiting', () => {
    const world = new World()
    world.commitIndex = 9
    for (let count = 0; count < 4_096; count += 1) expect(lease(world).heard).toEqual([])
    expect(lease(world).heard).toEqual(['node_requests'])
  })
})

describe('a stale read', () => {
  const stale = (world: World, maxAge: number | null): Heard => {
    const one = read()
    world.shard.relaxedRead(one, { consistency: 'stale', maxAge })
    return one
  }
  const follower = (): World => {
    const world = new World()
    world.isLeader = false
    return world
  }

  it('any replica answers a stale read at the log clock, with the age of its data', () => {
    const world = follower()
    expect(stale(world, null).heard).toEqual([{ age: 30 }])
    expect(stale(world, 30).heard).toEqual([{ age: 30 }])
    expect(world.evaluated).toEqual([
      { t: 500, appliedIndex: 7 },
      { t: 500, appliedIndex: 7 },
    ])
  })

  it.each<[string, number | null, (world: World) => void]>([
    ['is too old', 29.9, () => {}],
    ['has an unknown age', 1e9, (world) => (world.age = null)],
    [
      'has not caught up since the start, even if it is within maxAge (D8, D9)',
      1_000,
      (world) => (world.hasCaughtUp = false),
    ],
    [
      'has not caught up since the start, even without a maxAge (D8, D9)',
      null,
      (world) => (world.hasCaughtUp = false),
    ],
  ])("a stale read is refused if the replica's data %s", (_, maxAge, change) => {
    const world = follower()
    change(world)
    expect(stale(world, maxAge).heard).toEqual(['TOO_OLD'])
    expect(world.evaluated).toEqual([])
  })

  it('a stale read without a maxAge returns data of unknown age, with the age null', () => {
    const world = follower()
    world.age = null
    expect(stale(world, null).heard).toEqual([{ age: null }])
  })

  it('the age of a stale read is checked again after its rows are fetched', async () => {
    const world = follower()
    world.fetching = () => (world.age = 5_000)
    const [limited, unlimited] = [stale(world, 30), stale(world, null)]
    await new Promise((resolve) => setImmediate(resolve))
    // The first read was within its limit when it began.
    expect(limited.heard).toEqual(['TOO_OLD'])
    expect(unlimited.heard).toEqual([{ age: 5_000 }])
  })

  it('a stale read first applies entries committed in the same turn, and takes its age from them', () => {
    const world = follower()
    world.age = null
    world.applying = () => {
      world.appliedIndex = 8
      world.age = 20
    }
    expect(stale(world, 30).heard).toEqual([{ age: 20 }])
    expect(world.evaluated).toEqual([{ t: 500, appliedIndex: 8 }])
  })

  it('a stale read takes its age from entries that were committed while its rows were fetched', async () => {
    const world = follower()
    world.fetching = () => {
      world.age = null
      world.applying = () => (world.age = 20)
    }
    const one = stale(world, 30)
    await new Promise((resolve) => setImmediate(resolve))
    expect(one.heard).toEqual([{ age: 20 }])
  })

  it('a stale read is refused if applying the entries of the same turn quarantines the replica', () => {
    const world = follower()
    world.applying = () => (world.condition = 'condemned')
    expect(stale(world, null).heard).toEqual(['REPLICA_STOPPED'])
    expect(world.evaluated).toEqual([])
  })

  it('a declining replica refuses a stale read only while it hears a leader', () => {
    const world = follower()
    world.isDeclining = true
    expect(stale(world, null).heard).toEqual(['TOO_OLD'])
    world.leader = null
    expect(stale(world, null).heard).toEqual([{ age: 30 }])
  })

  it('a stale read that the leader would have to refuse becomes a linearizable read', () => {
    const world = new World()
    expect(stale(world, 1).heard).toEqual([])
    expect([world.rounds, world.wantsHeartbeats]).toEqual([1, true])
    world.hasCaughtUp = false
    expect(stale(world, null).heard).toEqual([])
    expect(world.rounds).toBe(2)
  })

  it('a stale read is refused if the replica is stopped or quarantined before or during the read', async () => {
    const stopped = follower()
    stopped.condition = 'stopped'
    expect(stale(stopped, null).heard).toEqual(['REPLICA_STOPPED'])
    const dying = follower()
    dying.fetching = () => (dying.condition = 'condemned')
    const one = stale(dying, null)
    await new Promise((resolve) => setImmediate(resolve))
    expect(one.heard).toEqual(['REPLICA_STOPPED'])
    expect(dying.evaluated).toEqual([])
  })
})
