// Membership as tables: the result of each request or the reason of its refusal; and sequences of changes whose leaders crash.
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import type { Configuration, Effects } from '../src/index.ts'
import { enterConfiguration, leaveConfiguration } from '../src/configuration-change.ts'
import { sorted } from '../src/membership.ts'
import { isQuorum } from '../src/quorum.ts'
import { SingleReplica } from './support/single-replica.ts'
import { chance, numRuns, runsTimeoutMs } from './support/scenario.ts'
import { RaftTestCluster, configurationOf } from './support/test-cluster.ts'

vi.setConfig({ testTimeout: runsTimeoutMs })

interface Request {
  readonly voters: readonly number[]
  readonly learners: readonly number[]
}

/** `1 2 3; 4`: voters, learners. `1 2 4; 3 | 1 2 3; 3`: voters, learners | outgoing, learners next. */
function parse(text: string): Configuration {
  const lists = text
    .split('|')
    .flatMap((half) => half.split(';'))
    .map((list) => list.trim().split(/\s+/).filter(Boolean).map(Number))
  const [voters = [], learners = [], outgoing = [], learnersNext = []] = lists
  return { voters, learners, outgoing, learnersNext }
}

/** Makes a leader of the configuration in `text`; every member is up to date and heard. */
function leaderOf(text: string, past: ConstructorParameters<typeof SingleReplica>[0] = {}): SingleReplica {
  const configuration = parse(text)
  const lone = new SingleReplica({ term: 1, configuration, ...past })
  lone.lead()
  for (const peer of [...configuration.voters, ...configuration.learners]) {
    if (peer !== 1) lone.accepted(peer, lone.raft.lastIndex)
  }
  return lone
}

const proposeChange = (lone: SingleReplica, { voters, learners }: Request): Effects =>
  lone.step({ type: 'proposeConfiguration', voters, learners })

describe('accepted membership changes (4.3)', () => {
  // Columns: the old configuration, the request, the joint configuration, and the one after leaving if it differs.
  test.each([
    ['nothing changes', '1 2 3;', '1 2 3;', '1 2 3;', null],
    ['a learner joins', '1 2 3;', '1 2 3; 4', '1 2 3; 4', null],
    ['learners join a group with one voter', '1;', '1; 2 3', '1; 2 3', null],
    ['a learner leaves', '1 2 3; 4 5', '1 2 3; 5', '1 2 3; 5', null],
    ['one learner replaces another', '1 2 3; 4', '1 2 3; 5', '1 2 3; 5', null],
    ['a learner is promoted', '1 2 3; 4', '1 2 3 4;', '1 2 3 4; | 1 2 3;', '1 2 3 4;'],
    ['a second voter is promoted', '1; 2', '1 2;', '1 2; | 1;', '1 2;'],
    ['a voter leaves', '1 2 3;', '1 2;', '1 2; | 1 2 3;', '1 2;'],
    ['all voters but the leader leave', '1 2 3;', '1;', '1; | 1 2 3;', '1;'],
    ['a voter is demoted', '1 2 3;', '1 2; 3', '1 2; | 1 2 3; 3', '1 2; 3'],
    ['two voters are demoted', '1 2 3;', '1; 2 3', '1; | 1 2 3; 2 3', '1; 2 3'],
    ['a learner replaces a voter', '1 2 3; 4', '1 2 4;', '1 2 4; | 1 2 3;', '1 2 4;'],
    ['a learner and a voter swap roles', '1 2 3; 4', '1 2 4; 3', '1 2 4; | 1 2 3; 3', '1 2 4; 3'],
    ['two learners replace two voters', '1 2 3; 4 5', '1 4 5;', '1 4 5; | 1 2 3;', '1 4 5;'],
    ['learners replace all voters', '1 2 3; 4 5 6', '4 5 6;', '4 5 6; | 1 2 3;', '4 5 6;'],
    ['the leader leaves', '1 2 3;', '2 3;', '2 3; | 1 2 3;', '2 3;'],
    ['the leader is demoted', '1 2 3;', '2 3; 1', '2 3; | 1 2 3; 1', '2 3; 1'],
    ['a voter leaves and a learner joins', '1 2 3;', '1 2; 9', '1 2; 9 | 1 2 3;', '1 2; 9'],
    [
      'replicas are demoted, promoted, added and removed at once',
      '1 2 3; 4 5',
      '1 2 4; 3 9',
      '1 2 4; 9 | 1 2 3; 3',
      '1 2 4; 3 9',
    ],
    ['the ids are not sorted', '1 2 3; 4', '4 2 1; 9 3', '1 2 4; 9 | 1 2 3; 3', '1 2 4; 3 9'],
  ])(
    'when %s, a change from (%s) to (%s) appends the configuration (%s); its final step is (%s)',
    (_, from, requested, entered, left) => {
      const lone = leaderOf(from)
      const effects = proposeChange(lone, parse(requested))
      expect([effects.dropped, effects.appended[0]?.configuration]).toEqual([null, parse(entered)])
      // Without a fourth column nothing was joint, and leaving changes nothing.
      expect(leaveConfiguration(parse(entered))).toEqual(parse(left ?? entered))
      expect(lone.raft.configuration.outgoing.length > 0).toBe(left !== null)
    },
  )
})

describe('refused membership changes', () => {
  test.each([
    ['no voter is left', '1 2 3;', ';', 'unsafeChange'],
    ['only learners are left', '1 2 3;', '; 1 2 3', 'unsafeChange'],
    ['a new replica is added as a voter', '1 2 3;', '1 2 3 4;', 'unsafeChange'],
    ['a new replica replaces a voter', '1 2 3;', '1 2 4;', 'unsafeChange'],
    ['a voter is listed twice', '1 2 3;', '1 2 2;', 'unsafeChange'],
    ['a learner is listed twice', '1 2 3;', '1 2 3; 4 4', 'unsafeChange'],
    ['a replica is both voter and learner', '1 2 3;', '1 2 3; 3', 'unsafeChange'],
    ['an id is zero', '1 2 3;', '1 2 3; 0', 'unsafeChange'],
    ['an id is negative', '1 2 3;', '1 2 3; -4', 'unsafeChange'],
    ['an id is a fraction', '1 2 3;', '1 2 3; 4.5', 'unsafeChange'],
    ['an id is not a safe integer', '1 2 3;', '1 2 3; 9007199254740993', 'unsafeChange'],
  ])('if %s, a change from (%s) to (%s) is dropped as %s', (_, from, requested, reason) => {
    const lone = leaderOf(from)
    const effects = proposeChange(lone, parse(requested))
    expect([effects.dropped, effects.appended, effects.persist]).toEqual([reason, [], null])
  })

  // Columns: the peers that the leader heard within 700 ms, and the request.
  test.each([
    [[2, 3], '1 2 3;', '1 2;', null],
    [[2], '1 2 3;', '1 2;', null],
    [[2], '1 2 3;', '1 3;', 'unsafeChange'],
    [[3], '1 2 3;', '1 2;', 'unsafeChange'],
    [[], '1 2 3;', '1;', null],
    [[], '1 2 3;', '2 3;', 'unsafeChange'],
    [[2], '1 2 3;', '2 3;', 'unsafeChange'],
    [[2, 4], '1 2 3; 4', '1 2 4;', null],
    [[2], '1 2 3; 4', '1 2 4;', 'unsafeChange'],
    [[4], '1 2 3; 4', '1 2 3 4;', 'unsafeChange'],
    [[2, 4], '1 2 3; 4', '1 2 3 4;', null],
    [[2], '1 2 3; 4', '1 2 3;', null],
  ] as const)(
    'rule 9, F3: if peers %j have answered recently, a membership change from (%s) to (%s) has the drop reason %s',
    (active, from, requested, reason) => {
      const lone = leaderOf(from)
      lone.now += 700
      for (const peer of active) {
        lone.step({ type: 'confirmed', from: peer, term: 2, round: 1, sentAt: lone.now })
      }
      expect(proposeChange(lone, parse(requested)).dropped).toBe(reason)
    },
  )

  test.each([
    ['a follower', 'notLeader', (): SingleReplica => new SingleReplica({ term: 1 })],
    [
      'a leader without a committed entry of its term (F1)',
      'changeInFlight',
      (): SingleReplica => {
        const lone = new SingleReplica({ term: 1 })
        lone.lead()
        return lone
      },
    ],
    [
      'a leader with an uncommitted change of learners',
      'changeInFlight',
      (): SingleReplica => {
        const lone = leaderOf('1 2 3;')
        proposeChange(lone, parse('1 2 3; 4'))
        return lone
      },
    ],
    [
      'a leader in a committed joint configuration',
      'changeInFlight',
      (): SingleReplica => {
        const lone = leaderOf('1 2 3;')
        lone.persist(proposeChange(lone, parse('1 2;')))
        lone.accepted(2, 2)
        expect(lone.raft.configuration).toEqual(parse('1 2;'))
        return lone
      },
    ],
    [
      'a leader that found a joint configuration and has committed nothing yet (F2)',
      'changeInFlight',
      (): SingleReplica => {
        const configurations = [
          { index: 0, configuration: parse('1 2 3;') },
          { index: 1, configuration: parse('1 2; | 1 2 3;') },
        ]
        const lone = new SingleReplica({ term: 1, terms: [1], configurations, commitIndex: 1 })
        lone.lead()
        return lone
      },
    ],
    [
      'a leader that is transferring leadership',
      'transferring',
      (): SingleReplica => {
        const lone = leaderOf('1 2 3;')
        lone.step({ type: 'transferLeadership', to: 2 })
        return lone
      },
    ],
  ] as const)('%s drops a membership change as %s', (_, reason, make) => {
    const lone = make()
    expect(proposeChange(lone, parse('1 2 3; 9')).dropped).toBe(reason)
  })

  // An entry has 80 bytes, and the window 100.
  test.each([
    [0, 'unsafeChange'],
    [1, 'unsafeChange'],
    [2, null],
    [3, null],
  ])(
    '4.2.1: the promotion of a learner that has %i of three entries has the drop reason %s',
    (has, reason) => {
      const lone = leaderOf('1 2 3; 4', { limits: { inflightBytes: 100 } })
      for (let count = 0; count < 3; count++) {
        lone.persist(lone.step({ type: 'propose', bytes: 80 }))
        lone.accepted(2, lone.raft.lastIndex)
      }
      for (let index = 2; index < 2 + has; index++) lone.accepted(4, index)
      expect(proposeChange(lone, parse('1 2 3 4;')).dropped).toBe(reason)
    },
  )
})

describe('consecutive configurations', () => {
  const members = fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { maxLength: 6 })

  test('any two quorums of consecutive configurations (old, joint, new) share a voter (4.3)', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 6 }),
        fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 1, maxLength: 6 }),
        members,
        members,
        members,
        (old, voters, learners, one, other) => {
          const before = configurationOf(sorted(old))
          const target = {
            voters: sorted(voters),
            learners: sorted(learners.filter((id) => !voters.includes(id))),
          }
          const joint = enterConfiguration(before, target)
          const after = joint.outgoing.length === 0 ? joint : leaveConfiguration(joint)
          expect([after.voters, after.learners]).toEqual([target.voters, sorted(target.learners)])
          for (const [left, right] of [
            [before, joint],
            [joint, after],
            [before, before],
          ] as const) {
            const both =
              isQuorum(left, (id) => one.includes(id)) && isQuorum(right, (id) => other.includes(id))
            expect(!both || one.some((id) => other.includes(id))).toBe(true)
          }
        },
      ),
      { numRuns: 2_000 },
    )
  })
})

describe('leader crashes during membership changes (F5, F6)', () => {
  const change = fc.record({
    voters: fc.integer({ min: 1, max: 63 }),
    learners: fc.nat(63),
    delivered: fc.oneof(fc.nat(3), fc.nat(14)),
    synced: fc.nat(63),
    crashed: fc.nat(63),
    survivors: fc.nat(3),
    compacted: fc.boolean(),
  })

  const byBits = (bits: number): number[] => [1, 2, 3, 4, 5, 6].filter((id) => ((bits >> (id - 1)) & 1) === 1)

  const settled = (world: RaftTestCluster): Configuration => {
    for (const id of world.hosts.keys()) world.restart(id)
    // Split votes take several timeouts, and a new replica waits for its snapshot.
    for (let round = 0; round < 60 && world.leaders.length !== 1; round++) world.settle(300)
    world.settle(500)
    const [leader, ...others] = world.leaders
    expect(others).toEqual([])
    return leader?.raft?.configuration ?? expect.fail('nobody leads')
  }

  test('a membership change takes full effect or none if its leader crashes, and leaves no joint configuration behind', async () => {
    // Each change takes two elections, so that fewer runs have to do.
    const runs = Math.ceil(numRuns / 2)
    const floor = { whole: 0, none: 0, refused: 0 }
    const isFloor = (): boolean =>
      floor.whole > runs / 4 && floor.none > runs / 20 && floor.refused > runs / 4
    const all = fc.property(fc.nat(), fc.array(change, { minLength: 2, maxLength: 6 }), (seed, changes) => {
      const world = new RaftTestCluster({ voters: [1, 2, 3], learners: [4, 5, 6], draw: chance(seed) })
      let current = settled(world)
      for (const { voters, learners, delivered, synced, crashed, survivors, compacted } of changes) {
        const [leader] = world.leaders
        if (leader?.raft === undefined || leader.raft === null) return
        const target = { voters: byBits(voters), learners: byBits(learners & ~voters) }
        const dropped = world.step(leader.id, { type: 'proposeConfiguration', ...target })?.dropped
        for (let count = 0; count < delivered; count++) {
          world.deliver(0)
          for (const id of byBits(synced)) world.sync(id)
        }
        if (compacted) for (const id of world.hosts.keys()) world.compact(id)
        for (const id of byBits(crashed)) world.crash(id, survivors)
        world.crash(leader.id, survivors)
        world.settle(300)
        const found = settled(world)
        expect(found.outgoing).toEqual([])
        const requested = { voters: sorted(target.voters), learners: sorted(target.learners) }
        const isWhole =
          found.voters.join() === requested.voters.join() &&
          found.learners.join() === requested.learners.join()
        const isDone = dropped === null && isWhole
        expect(found).toEqual(isDone ? { ...requested, outgoing: [], learnersNext: [] } : current)
        floor[isDone ? 'whole' : dropped === null ? 'none' : 'refused']++
        for (const member of [...found.voters, ...found.learners]) {
          expect(world.host(member).raft?.configuration, `${member}`).toEqual(found)
        }
        current = found
      }
    })
    // By chance the first runs may have too few changes of one kind.
    for (let round = 0; round === 0 || (round < 6 && !isFloor()); round++)
      await fc.assert(all, { numRuns: runs })
    expect(isFloor(), JSON.stringify(floor)).toBe(true)
  })
})
