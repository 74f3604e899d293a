// The steps of a change of members: what the meta group accepts, what a leader does next, when a learner counts.
import { limits, META_GROUP, type MapNode, type ShardMap } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import {
  CATCH_UP_ROUND_MS,
  CatchUpTracker,
  decodeMetaReport,
  decodeMetaCommand,
  encodeMetaCommand,
  type MembershipCommand,
  type MembershipReport,
  type MetaCommand,
  MetaState,
  nextMembershipStep,
  sameMembers,
  type MembershipStep,
  isReplicaRemoved,
} from '../src/index.ts'

const dirId = (at: number): string => String(at).repeat(32).slice(0, 32)
const node = (at: number): MapNode => ({
  dirId: dirId(at),
  name: `n${at}`,
  peerAddress: `h:${at}`,
  clientAddress: `c:${at}`,
})

/** A cluster of three nodes with two shards, which nodes 4 to 6 have joined. */
function opened(): { readonly state: MetaState; readonly apply: (command: MetaCommand) => string | null } {
  const state = MetaState.create('c'.repeat(32))
  const apply = (command: MetaCommand): string | null => {
    const index = state.appliedIndex + 1
    state.apply({ index, term: 1, type: 'commands', stamp: index, payload: encodeMetaCommand(command) })
    return state.refused
  }
  apply({ type: 'form', nodes: [node(1), node(2), node(3)], shards: 2, replicas: 3, bytesMax: 0 })
  const id = state.map.groups[0]?.change?.id ?? 0
  apply({ type: 'claim', group: META_GROUP, change: id, term: 1 })
  apply({ type: 'settle', group: META_GROUP, change: id, term: 1, voters: [1, 2, 3] })
  apply({ type: 'open' })
  for (const at of [4, 5, 6]) apply({ type: 'addNode', node: node(at) })
  return { state, apply }
}

const incarnations = (map: ShardMap): number[] =>
  map.groups.flatMap(({ replicas }) => replicas.map(({ incarnation }) => incarnation))

describe('the meta group', () => {
  it.each<readonly [string, MetaCommand, string]>([
    ['an unknown group', { type: 'assign', group: 9, nodes: [dirId(1)] }, 'UNKNOWN_GROUP'],
    ['an unknown node', { type: 'assign', group: 1, nodes: [dirId(1), dirId(9)] }, 'UNKNOWN_NODE'],
    ['a node named twice', { type: 'assign', group: 1, nodes: [dirId(1), dirId(1)] }, 'DUPLICATE_NODE'],
    ['an assignment to no nodes', { type: 'assign', group: 1, nodes: [] }, 'NO_NODES'],
    [
      'an assignment to the nodes that already host the group',
      { type: 'assign', group: 1, nodes: [dirId(3), dirId(1), dirId(2)] },
      'NOTHING_TO_DO',
    ],
    [
      'more than five meta members',
      { type: 'assign', group: 0, nodes: [1, 2, 3, 4, 5, 6].map(dirId) },
      'TOO_MANY_NODES',
    ],
    ['the end of a change that is not open', { type: 'cancel', group: 1, change: 3 }, 'UNKNOWN_CHANGE'],
    ['the removal of a node with shards', { type: 'removeNode', dirId: dirId(1) }, 'HOSTS_SHARDS'],
    ['the removal of an unknown node', { type: 'removeNode', dirId: dirId(9) }, 'UNKNOWN_NODE'],
  ])('the meta group refuses %s, and leaves the map unchanged', (_, command, code) => {
    const { state, apply } = opened()
    const { map } = state
    expect(apply(command)).toBe(code)
    expect(state.map).toBe(map)
  })

  it.each<readonly [string, MetaCommand, string]>([
    ['an unknown node', { type: 'banNodes', nodes: [dirId(9)], survivors: [] }, 'UNKNOWN_NODE'],
    ['all nodes', { type: 'banNodes', nodes: [1, 2, 3, 4, 5, 6].map(dirId), survivors: [] }, 'LAST_NODE'],
    [
      'the hosts of all copies of a group',
      { type: 'banNodes', nodes: [1, 2, 3].map(dirId), survivors: [] },
      'NOTHING_LEFT',
    ],
  ])('the meta group refuses to ban %s', (_, command, code) => {
    const { state, apply } = opened()
    const { map } = state
    expect(apply(command)).toBe(code)
    expect(state.map).toBe(map)
  })

  it('banning lost nodes removes their replicas, and an open change continues without them', () => {
    const { state, apply } = opened()
    expect(apply({ type: 'assign', group: 1, nodes: [dirId(1), dirId(2), dirId(4)] })).toBe(null)
    const [survivor = 0] = state.map.groups[2]?.replicas.map(({ incarnation }) => incarnation) ?? []
    const home = state.map.groups[2]?.replicas[0]?.node ?? ''
    const lost = [1, 2, 3].map(dirId).filter((one) => one !== home)
    expect(apply({ type: 'banNodes', nodes: lost, survivors: [{ group: 2, incarnation: survivor }] })).toBe(
      null,
    )
    const { nodes, removed, groups } = state.map
    expect(nodes.map((one) => one.dirId)).toEqual([home, ...[4, 5, 6].map(dirId)])
    expect(removed).toEqual(lost)
    expect(groups[2]).toMatchObject({ replicas: [{ incarnation: survivor, node: home }], change: null })
    const open = groups[1]
    const left = new Set(open?.replicas.map(({ incarnation }) => incarnation))
    expect(open?.change?.target.length).toBeGreaterThan(0)
    expect(open?.change?.target.every((incarnation) => left.has(incarnation))).toBe(true)
    expect(open?.replicas.every((replica) => !lost.includes(replica.node))).toBe(true)
  })

  it('the meta group refuses a second open membership change of a group, but accepts a change of another group', () => {
    const { apply } = opened()
    expect(apply({ type: 'assign', group: 1, nodes: [dirId(2), dirId(3), dirId(4)] })).toBe(null)
    expect(apply({ type: 'assign', group: 1, nodes: [dirId(2), dirId(3), dirId(5)] })).toBe('CHANGE_OPEN')
    expect(apply({ type: 'assign', group: 2, nodes: [dirId(2), dirId(3), dirId(4)] })).toBe(null)
  })

  it("the map keeps outgoing replicas until the group's current leader reports the change as settled", () => {
    const { state, apply } = opened()
    const before = state.map.groups[1]?.replicas ?? []
    apply({ type: 'assign', group: 1, nodes: [dirId(2), dirId(3), dirId(4)] })
    const group = state.map.groups[1]
    const change = group?.change
    expect(group?.replicas.slice(0, 3)).toEqual(before)
    expect(group?.replicas).toHaveLength(4)
    const target = change?.target ?? []
    const settle = { type: 'settle', group: 1, change: change?.id ?? 0, term: 4, voters: target } as const
    expect(apply(settle)).toBe('UNKNOWN_CHANGE')
    expect(apply({ type: 'claim', group: 1, change: change?.id ?? 0, term: 4 })).toBe(null)
    expect(apply({ type: 'claim', group: 1, change: change?.id ?? 0, term: 3 })).toBe('NOTHING_TO_DO')
    // Reports of an earlier leader are ignored: the leader of this term decides.
    expect(apply({ ...settle, term: 3 })).toBe('UNKNOWN_CHANGE')
    expect(apply(settle)).toBe(null)
    expect(state.map.groups[1]?.replicas.map((one) => one.node).toSorted()).toEqual([2, 3, 4].map(dirId))
    expect(apply(settle)).toBe('UNKNOWN_CHANGE')
  })

  it('F5 F7: each incarnation is issued once and each membership change raises the epoch, in any order of commands', async () => {
    const anyNodes = fc.uniqueArray(fc.integer({ min: 1, max: 7 }).map(dirId), { maxLength: 4 })
    const group = fc.integer({ min: 0, max: 3 })
    const change = fc.integer({ min: 0, max: 40 })
    const command: fc.Arbitrary<MembershipCommand | MembershipReport | 'settle'> = fc.oneof(
      fc.record({ type: fc.constant('assign' as const), group, nodes: anyNodes }),
      fc.record({ type: fc.constant('cancel' as const), group, change }),
      fc.record({
        type: fc.constant('removeNode' as const),
        dirId: fc.integer({ min: 1, max: 7 }).map(dirId),
      }),
      fc.record({ type: fc.constant('claim' as const), group, change, term: fc.integer({ min: 1, max: 5 }) }),
      fc.constant('settle' as const),
    )
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 40 }), (commands) => {
        const { state, apply } = opened()
        const ever = new Map<number, string>()
        let known = state.map
        for (const one of commands) {
          const { map } = state
          if (one === 'settle') {
            const open = map.groups.find((each) => each.change !== null)
            if (open?.change == null) continue
            const { id, term, target } = open.change
            apply({ type: 'settle', group: open.group, change: id, term, voters: target })
          } else apply(one)
          // Either the command was refused and nothing changed, or there is another map with a new epoch.
          const changed = state.map !== known && state.map.epoch === state.appliedIndex
          expect(changed).toBe(state.refused === null)
          expect(changed || state.map === known).toBe(true)
          known = state.map
          for (const { group: id, replicas } of known.groups)
            for (const { incarnation, node: at } of replicas) {
              const place = `${id} ${at}`
              expect(ever.get(incarnation) ?? place).toBe(place)
              ever.set(incarnation, place)
              expect(incarnation).toBeLessThan(known.nextIncarnation)
            }
          const present = new Set(incarnations(known))
          for (const [incarnation, place] of ever) {
            if (present.has(incarnation)) continue
            const found = known.groups.find((each) => each.group === Number(place.split(' ')[0]))
            // A replica that the map no longer has is over for good.
            expect(isReplicaRemoved(known, found, incarnation)).toBe(true)
          }
          // Peers must accept every map.
          expect(() => state.freeze()).not.toThrow()
        }
      }),
      { numRuns: runsOf(200) },
    )
  })

  it('F7: a map made before a replica was created never marks that replica as removed, whatever its epoch', () => {
    const { state, apply } = opened()
    const old = state.map
    apply({ type: 'assign', group: 1, nodes: [dirId(2), dirId(3), dirId(4)] })
    const minted = state.map.groups[1]?.replicas.at(-1)?.incarnation ?? 0
    expect(isReplicaRemoved(old, old.groups[1], minted)).toBe(false)
    expect(isReplicaRemoved({ ...old, epoch: 1_000 }, old.groups[1], minted)).toBe(false)
    expect(isReplicaRemoved(state.map, state.map.groups[1], minted)).toBe(false)
  })

  it('a removed directory can never join again (A11)', () => {
    const { state, apply } = opened()
    expect(apply({ type: 'removeNode', dirId: dirId(5) })).toBe(null)
    expect(state.map.nodes.map((one) => one.name)).not.toContain('n5')
    apply({ type: 'addNode', node: node(5) })
    expect(state.map.nodes.map((one) => one.name)).not.toContain('n5')
    expect(apply({ type: 'assign', group: 1, nodes: [dirId(5)] })).toBe('UNKNOWN_NODE')
  })

  it('membership commands and reports survive encoding and decoding, and a peer may send only reports', () => {
    const commands: MetaCommand[] = [
      { type: 'assign', group: 1, nodes: [dirId(1)] },
      { type: 'cancel', group: 1, change: 7 },
      { type: 'removeNode', dirId: dirId(1) },
    ]
    const reports: MetaCommand[] = [
      { type: 'claim', group: 1, change: 7, term: 3 },
      { type: 'settle', group: 1, change: 7, term: 3, voters: [1, 2] },
    ]
    for (const one of [...commands, ...reports])
      expect(decodeMetaCommand(encodeMetaCommand(one))).toEqual(one)
    for (const one of reports) expect(decodeMetaReport(encodeMetaCommand(one))).toEqual(one)
    for (const one of commands) expect(() => decodeMetaReport(encodeMetaCommand(one))).toThrow(/report/)
  })
})

/** A group in the model: its configuration commits at once or is dropped, and its leader may be another one each time. */
interface Model {
  configuration: Configuration
  settled: readonly number[] | null
}

function take(model: Model, step: MembershipStep): void {
  if (step.type === 'settle') model.settled = step.voters
  if (step.type !== 'configure') return
  const { voters } = model.configuration
  const learners = step.learners
  model.configuration = sameMembers(step.voters, voters)
    ? { voters: step.voters, outgoing: [], learners, learnersNext: [] }
    : { voters: step.voters, outgoing: voters, learners, learnersNext: [] }
}

describe('membership changes', () => {
  it('the next leader finishes or undoes a membership change, at whichever step its predecessor stopped (rule 26)', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.integer({ min: 1, max: 5 }), { minLength: 1, maxLength: 5 }),
        fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 5 }),
        fc.array(fc.record({ leader: fc.nat(8), drop: fc.boolean(), cancel: fc.boolean() }), {
          maxLength: 20,
        }),
        (from, to, turns) => {
          const voters = from.toSorted((a, b) => a - b)
          const target = to.toSorted((a, b) => a - b)
          const model: Model = {
            configuration: { voters, outgoing: [], learners: [], learnersNext: [] },
            settled: null,
          }
          let cancelled = false
          let joint = false
          const faultFree = Array.from({ length: 12 }, (_, leader) => ({
            leader,
            drop: false,
            cancel: false,
          }))
          for (const { leader, drop, cancel } of [...turns, ...faultFree]) {
            cancelled ||= cancel
            const { configuration } = model
            // A group leaves its joint configuration without a command.
            if (configuration.outgoing.length > 0) model.configuration = { ...configuration, outgoing: [] }
            const leaders = model.configuration.voters
            const step = nextMembershipStep({
              self: leaders[leader % leaders.length] ?? 0,
              change: { id: 9, target, cancelled, term: 1 },
              configuration: model.configuration,
              mayChange: true,
              stateOf: () => 'current',
              hasSuccessor: () => leader % 2 === 0,
            })
            const settled = model.settled ?? (step.type === 'settle' ? step.voters : null)
            // Once the log has decided, every later leader reports the same.
            expect(settled === null || sameMembers(settled, step.type === 'settle' ? step.voters : [])).toBe(
              true,
            )
            if (!drop) take(model, step)
            joint ||= model.configuration.outgoing.length > 0
            // Every voter is an old or a new member, and was a learner before if it is new.
            for (const one of model.configuration.voters) expect([...voters, ...target]).toContain(one)
          }
          const settled = model.settled ?? []
          expect(settled).toEqual(cancelled && !joint && !sameMembers(voters, target) ? voters : target)
          expect(model.configuration.learners).toEqual([])
        },
      ),
      { numRuns: runsOf(500) },
    )
  })

  it('learners are promoted only when all have caught up and no other configuration is pending (rules 8, 9)', () => {
    const change = { id: 9, target: [2, 3, 4], cancelled: false, term: 1 }
    const base = {
      self: 2,
      change,
      mayChange: true,
      stateOf: () => 'current' as const,
      hasSuccessor: () => true,
    }
    const configuration = { voters: [1, 2, 3], outgoing: [], learners: [4], learnersNext: [] }
    expect(nextMembershipStep({ ...base, configuration, stateOf: () => 'behind' })).toEqual({
      type: 'wait',
      why: 'learners',
    })
    expect(nextMembershipStep({ ...base, configuration, mayChange: false }).type).toBe('wait')
    expect(
      nextMembershipStep({
        ...base,
        configuration: { ...configuration, outgoing: [1, 2, 3], voters: [2, 3, 4], learners: [] },
      }).type,
    ).toBe('wait')
    expect(nextMembershipStep({ ...base, configuration })).toEqual({
      type: 'configure',
      voters: [2, 3, 4],
      learners: [],
    })
    // A leader that is not among the new members hands over first, if one that stays can lead.
    expect(nextMembershipStep({ ...base, self: 1, configuration })).toEqual({ type: 'transfer' })
    expect(nextMembershipStep({ ...base, self: 1, configuration, hasSuccessor: () => false }).type).toBe(
      'configure',
    )
  })

  it.each(['behind', 'declining', 'silent'] as const)(
    'a change waits, and can be cancelled, while its target has no majority without a voter that is %s (rule 9)',
    (state) => {
      const stepTo = (target: number[], cancelled = false): MembershipStep =>
        nextMembershipStep({
          self: 1,
          change: { id: 9, target, cancelled, term: 1 },
          configuration: { voters: [1, 2, 3, 4], outgoing: [], learners: [], learnersNext: [] },
          mayChange: true,
          stateOf: (member) => (member === 3 ? state : 'current'),
          hasSuccessor: () => true,
        })
      expect(stepTo([3])).toEqual({ type: 'wait', why: 'majority' })
      expect(stepTo([1, 3])).toEqual({ type: 'wait', why: 'majority' })
      expect(stepTo([1, 3], true)).toEqual({ type: 'settle', voters: [1, 2, 3, 4] })
      expect(stepTo([1, 2, 3]).type).toBe('configure')
    },
  )
})

describe('learners', () => {
  it('a learner counts as caught up only after a round that is shorter than an election timeout (rule 9)', () => {
    const learner = new CatchUpTracker()
    expect(learner.observe(0, 100, 0)).toBe(false)
    expect(learner.observe(50, 150, 50)).toBe(false)
    // The first round took too long.
    expect(learner.observe(100, 500, CATCH_UP_ROUND_MS + 50)).toBe(false)
    expect(learner.observe(400, 520, CATCH_UP_ROUND_MS + 100)).toBe(false)
    expect(learner.observe(500, 530, CATCH_UP_ROUND_MS + 150)).toBe(true)
    expect(learner.observe(505, 540, CATCH_UP_ROUND_MS + 200)).toBe(true)
    // The learner stands still, so that its round takes too long.
    expect(learner.observe(505, 540, 2 * CATCH_UP_ROUND_MS + 200)).toBe(false)
    expect(CATCH_UP_ROUND_MS).toBe(limits.electionTimeoutMsMin)
  })

  it('a learner that always lags 400 ms behind never counts as caught up', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 10, max: 200 }), { minLength: 1, maxLength: 50 }), (pauses) => {
        const learner = new CatchUpTracker()
        let now = 0
        for (const pause of pauses) {
          now += pause
          // The learner always holds what was committed 400 ms ago.
          expect(learner.observe(Math.max(0, now - 400), now, now)).toBe(false)
        }
      }),
    )
  })
})
