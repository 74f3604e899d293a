// Reads on a lease (dissertation 6.4.1): when a lease exists, and that nobody else can commit while it lasts.
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import type { Configuration } from '../src/index.ts'
import { perform } from './support/chaos.ts'
import type { Operation } from './support/chaos.ts'
import { SingleReplica } from './support/single-replica.ts'
import { chance, numRuns, runsTimeoutMs } from './support/scenario.ts'
import { RaftTestCluster, configurationOf } from './support/test-cluster.ts'

vi.setConfig({ testTimeout: runsTimeoutMs })

/** A quarter of the shortest election timeout. */
const LEASE_MS = 75

/** Makes a leader of term 2 whose no-op is committed, and which nobody has confirmed. */
function leader(configuration: Configuration = configurationOf([1, 2, 3])): SingleReplica {
  const lone = new SingleReplica({ term: 1, configuration })
  lone.lead()
  for (const peer of configuration.voters) if (peer !== 1) lone.accepted(peer, 1)
  return lone
}

const confirm = (lone: SingleReplica, from: number, sentAt: number, term = 2): void =>
  void lone.step({ type: 'confirmed', from, term, round: 1, sentAt })

/** Returns when the lease began, null without one. */
function began(lone: SingleReplica): number | null {
  const until = lone.raft.leaseUntil(lone.now)
  return until === 0 ? null : until - LEASE_MS
}

describe("the leader's lease", () => {
  test('a lease starts when the heartbeat that a quorum answered was sent, not when the answers arrive (rule 7)', () => {
    const lone = leader()
    const sentAt = lone.now
    expect([lone.raft.confirmedSentAt(lone.now), lone.raft.leaseUntil(lone.now)]).toEqual([null, 0])
    lone.now += 40
    confirm(lone, 3, sentAt)
    expect(lone.raft.confirmedSentAt(lone.now)).toBe(sentAt)
    expect(lone.raft.leaseUntil(lone.now)).toBe(sentAt + LEASE_MS)
  })

  test('D12: answers that arrive out of order neither shorten nor lengthen the lease', () => {
    const lone = leader()
    const first = lone.now
    lone.now += 50
    const second = lone.now
    confirm(lone, 2, second)
    expect(began(lone)).toBe(second)
    confirm(lone, 2, first)
    confirm(lone, 3, first)
    expect(began(lone)).toBe(second)
    confirm(lone, 3, lone.now + 9_999)
    expect(began(lone)).toBe(lone.now)
  })

  test.each([
    [
      [1, 2, 3],
      [{ 2: 10 }, 10],
    ],
    [
      [1, 2, 3, 4],
      [{ 2: 10, 3: 20 }, 10],
    ],
    [
      [1, 2, 3, 4, 5],
      [{ 2: 10, 3: 20, 4: 30 }, 20],
    ],
    [
      [1, 2, 3, 4, 5],
      [{ 2: 10 }, null],
    ],
    [
      [1, 2],
      [{}, null],
    ],
  ] as const)(
    'with voters %j, the lease starts at the newest heartbeat that a majority has answered: %j',
    (voters, [sent, expected]) => {
      const lone = leader(configurationOf(voters))
      const base = lone.now
      lone.now += 50
      for (const [peer, after] of Object.entries(sent)) confirm(lone, Number(peer), base + after)
      expect(began(lone)).toBe(expected === null ? null : base + expected)
    },
  )

  test('a sole voter always holds a lease, because no other replica can be elected', () => {
    const lone = leader(configurationOf([1], [2]))
    lone.persist(lone.step({ type: 'propose', bytes: 1 }))
    lone.now += 5_000
    expect(began(lone)).toBe(lone.now)
  })

  test('a lease needs answers from both halves of a joint configuration, and learners do not count', () => {
    const lone = leader(configurationOf([1, 2, 3], [4, 5]))
    for (const peer of [2, 4, 5]) confirm(lone, peer, lone.now)
    for (const peer of [4, 5]) lone.accepted(peer, 1)
    lone.now += 30
    lone.step({ type: 'proposeConfiguration', voters: [1, 4, 5], learners: [] })
    expect(lone.raft.configuration.outgoing).toEqual([1, 2, 3])
    const sentAt = lone.now
    confirm(lone, 4, sentAt)
    expect(began(lone)).toBe(sentAt - 30)
    confirm(lone, 3, sentAt)
    expect(began(lone)).toBe(sentAt)
  })

  test('D1: a leader has no lease and no confirmed time for stale reads until an entry of its term is committed', () => {
    const lone = new SingleReplica({ term: 1, terms: [1] })
    lone.lead()
    for (const peer of [2, 3]) confirm(lone, peer, lone.now)
    expect([began(lone), lone.raft.confirmedSentAt(lone.now)]).toEqual([null, null])
    lone.accepted(2, 2)
    expect(began(lone)).toBe(lone.now)
  })

  test('D2: a confirmation from another term gives no lease', () => {
    const lone = leader()
    confirm(lone, 2, lone.now, 1)
    confirm(lone, 3, lone.now, 3)
    expect(began(lone)).toBe(null)
  })

  test('D5: starting a leadership transfer voids the lease for the rest of the term, even if the transfer fails', () => {
    const lone = leader()
    confirm(lone, 2, lone.now)
    lone.step({ type: 'transferLeadership', to: 3 })
    expect(began(lone)).toBe(null)
    lone.now += 650
    for (const peer of [2, 3]) confirm(lone, peer, lone.now)
    lone.step({ type: 'tick' })
    expect(lone.step({ type: 'propose', bytes: 1 }).dropped).toBe(null)
    expect(began(lone)).toBe(null)
    // The age of stale reads does not depend on the future: at that moment this replica did lead.
    expect(lone.raft.confirmedSentAt(lone.now)).toBe(lone.now)
  })

  test('a refused leadership transfer leaves the lease valid', () => {
    const lone = leader(configurationOf([1, 2, 3], [4]))
    confirm(lone, 2, lone.now)
    for (const to of [1, 4, 9]) lone.step({ type: 'transferLeadership', to })
    expect(began(lone)).toBe(lone.now)
  })

  test('the lease ends when the leader steps down', () => {
    const lone = leader()
    confirm(lone, 2, lone.now)
    lone.step({ type: 'stepDown' })
    expect([lone.raft.leaseUntil(lone.now), lone.raft.confirmedSentAt(lone.now)]).toEqual([0, null])
  })

  test('a leader that is not a voter has no lease, because a restarted sole voter would not wait for it to end', () => {
    const lone = leader(configurationOf([1, 2]))
    confirm(lone, 2, lone.now)
    lone.persist(lone.step({ type: 'proposeConfiguration', voters: [2], learners: [] }))
    expect(began(lone)).toBe(lone.now)
    lone.accepted(2, 2)
    expect([lone.raft.role, lone.raft.configuration]).toEqual(['leader', configurationOf([2])])
    confirm(lone, 2, lone.now)
    expect(began(lone)).toBe(null)
  })
})

/** A fault-free period with a leader, then a few steps that may end its leadership while its lease lasts. */
type Trial = readonly Step[]

interface Step {
  readonly kind: keyof typeof ownSteps | Operation['kind']
  readonly a: number
  readonly b: number
}

/** Chooses all but a leader, all but one, or any. The first two are the sets that can break a lease. */
function someOf(world: RaftTestCluster, choice: number): Set<number> {
  const ids = [...world.hosts.keys()]
  const bits = Math.floor(choice / 3)
  if (choice % 3 === 0) return new Set(ids.filter((id) => world.host(id).raft?.role !== 'leader'))
  if (choice % 3 === 1) return new Set(ids.filter((id) => id !== ids[bits % ids.length]))
  return new Set(ids.filter((id) => ((bits >> id) & 1) === 1))
}

function meet(world: RaftTestCluster, ids: ReadonlySet<number>, ms: number): void {
  world.now += ms
  for (const id of ids) world.tick(id)
  for (const id of ids) world.heartbeat(id)
  world.among(ids)
}

const ownSteps = {
  /** Everything on its way to one replica arrives, and its disk syncs. */
  hear: (world, a, b) => {
    const to = 1 + (a % world.hosts.size)
    world.now += b % 10
    for (const packet of world.packets.filter((each) => each.to === to)) {
      world.deliver(world.packets.indexOf(packet))
    }
    world.sync(to)
  },
  /** Some replicas hear one another, and their leader commits something; the others stand still. */
  meet: (world, a, b) => {
    const ids = someOf(world, a)
    meet(world, ids, b % 40)
    for (const id of ids) world.propose(id)
    world.among(ids)
  },
  /** As `meet`, for longer than an election timeout: the others have heard nobody meanwhile. */
  apart: (world, a, b) => {
    const ids = someOf(world, a)
    for (let round = 0; round < 10 + (b % 6); round++) meet(world, ids, 50)
  },
  /** Replicas that stood still notice how much time has passed. */
  wake: (world, a) => {
    for (const id of someOf(world, a)) world.tick(id)
  },
  /** A replica crashes and starts again at once, with or without the writes that were not confirmed. */
  restart: (world, a, b) => {
    for (const id of someOf(world, a)) {
      world.crash(id, b % 3)
      world.restart(id)
      world.tick(id)
    }
  },
} satisfies Record<string, (world: RaftTestCluster, a: number, b: number) => void>

const step = (kind: Step['kind'], weight: number): { weight: number; arbitrary: fc.Arbitrary<Step> } => ({
  weight,
  arbitrary: fc.record({ kind: fc.constant(kind), a: fc.nat(0xffff), b: fc.nat(0xffff) }),
})

const trial: fc.Arbitrary<Trial> = fc.array(
  fc.oneof(
    step('hear', 12),
    step('meet', 10),
    step('apart', 4),
    step('wake', 2),
    step('restart', 3),
    step('round', 3),
    step('transfer', 3),
    step('read', 4),
    step('removeLeader', 3),
    step('replace', 2),
    step('addLearners', 2),
    step('change', 2),
  ),
  { minLength: 2, maxLength: 12 },
)

function play(world: RaftTestCluster, { kind, a, b }: Step): void {
  if (kind in ownSteps) ownSteps[kind as keyof typeof ownSteps](world, a, b)
  else perform(world, { kind: kind as Operation['kind'], a, b })
}

test('during a lease, no other replica holds a lease or commits, and no read is stale (6.4, 6.4.1; D2, D5, D12)', async () => {
  const floor = { leases: 0, contestedLeases: 0, changes: 0, transfers: 0 }
  await fc.assert(
    fc.property(
      fc.nat(),
      fc.integer({ min: 2, max: 5 }),
      fc.array(trial, { minLength: 5, maxLength: 15, size: 'max' }),
      (seed, voters, trials) => {
        const world = new RaftTestCluster({ voters: [1, 2, 3, 4, 5].slice(0, voters), draw: chance(seed) })
        world.addHost(voters + 1)
        // World asks for leases after every step of every core (support/test-cluster.ts).
        for (const each of trials) {
          world.settle(700)
          for (const one of each) play(world, one)
        }
        floor.leases += world.seen.leases
        floor.contestedLeases += world.seen.contestedLeases
        floor.changes += world.seen.changes
        floor.transfers += world.seen.transfers
      },
    ),
    { numRuns },
  )
  expect(floor.leases).toBeGreaterThan(numRuns * 50)
  expect(floor.contestedLeases).toBeGreaterThan(numRuns * 2)
  expect(floor.changes).toBeGreaterThan(numRuns)
  expect(floor.transfers).toBeGreaterThan(numRuns)
})
