// What the leader of the meta group does about shards and slots, while leaders come and go.
import { encodeMetaCommand, type MetaCommand, MetaState, type PlacementViews } from '@quorate/cluster'
import {
  type ClusterPlan,
  emptyPlan,
  LEVEL_MIN,
  limits,
  type MapNode,
  serializePlan,
  type SlotPlan,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { SlotPlacement } from '../../../src/control/members/slot-placement.ts'

const node = (at: number): MapNode => ({
  dirId: String(at).repeat(32),
  name: `n${at}`,
  peerAddress: `h:${at}`,
  clientAddress: `c:${at}`,
})

const MINUTE_MS = 60_000
const RETIRE_MS = 2 * MINUTE_MS

/** A cluster of three nodes and three shards. Its moves are executed by `report`. */
class Cluster {
  readonly state: MetaState = MetaState.create('c'.repeat(32))
  /** Numbers of the nodes that can take a replica now. */
  fit: readonly number[] = [1, 2, 3]
  leader = new SlotPlacement(RETIRE_MS)
  readonly #views: PlacementViews = {
    isLost: () => false,
    isReachable: () => true,
    mayJoin: (dirId) => this.fit.some((at) => node(at).dirId === dirId),
    isQuarantined: () => false,
    isDeclining: () => false,
    hasDeclinedTooLong: () => false,
    spaceOf: () => null,
  }

  constructor(slots: Partial<SlotPlan>, plan: Partial<ClusterPlan> = {}) {
    this.apply({ type: 'form', nodes: [1, 2, 3].map(node), shards: 3, replicas: 3, bytesMax: 0 })
    this.apply({ type: 'open' })
    this.say({ ...plan, slots: { ...emptyPlan.slots, ...slots } })
  }

  say(plan: Partial<ClusterPlan>): void {
    this.apply({
      type: 'plan',
      text: serializePlan({ ...this.state.plan.plan, level: LEVEL_MIN, ...plan }),
    })
  }

  apply(command: MetaCommand): string | null {
    const { state } = this
    const index = state.appliedIndex + 1
    state.apply({ index, term: 1, type: 'commands', stamp: index, payload: encodeMetaCommand(command) })
    return state.refused
  }

  /** Applies the report of a target's leader, and tells the leader of it. */
  report(command: Extract<MetaCommand, { type: 'slotsMoved' | 'moveEnded' }>): void {
    expect(this.apply(command)).toBe(null)
    this.leader.reported(command, this.state)
  }

  /** Lets time pass; returns the commands, each of which is applied. */
  pass(ms: number): MetaCommand[] {
    const commands: MetaCommand[] = []
    for (let passed = 0; passed < ms; passed += limits.heartbeatMs) {
      this.leader.tick()
      const command = this.next()
      if (command !== null) commands.push(command)
    }
    return commands
  }

  next(): MetaCommand | null {
    const command = this.leader.next(this.state, this.#views)
    if (command !== null) expect(this.apply(command)).toBe(null)
    return command
  }

  get waits(): string | null {
    return this.leader.waitReason(this.state, this.#views)
  }

  slotsOf(shard: number): number[] {
    return [...this.state.map.slots.keys()].filter((slot) => this.state.map.slots[slot] === shard)
  }
}

describe('the leader of the meta group', () => {
  it("the meta leader moves no slots until the cluster's level is raised", () => {
    const cluster = new Cluster({ lastShard: 4, orders: [{ to: 1, slots: [0, 1, 2, 3, 4, 5] }] })
    cluster.say({ level: LEVEL_MIN - 1 })
    expect(cluster.pass(5_000)).toEqual([])
  })

  it('the meta leader opens a requested shard only when there are nodes for all its copies', () => {
    const cluster = new Cluster({ lastShard: 5 })
    cluster.fit = [1, 2]
    expect(cluster.pass(2_000)).toEqual([])
    expect(cluster.waits).toMatch(/shard 4 cannot be opened/)
    cluster.fit = [1, 2, 3]
    expect(cluster.pass(2_000).map(({ type }) => type)).toEqual(['openShard', 'openShard'])
    expect(cluster.state.map.groups.slice(-2)).toMatchObject([{ group: 4 }, { group: 5 }])
    expect(cluster.state.map.groups.slice(-2).map(({ replicas }) => replicas.length)).toEqual([3, 3])
    expect(cluster.waits).toBe(null)
  })

  it('the meta leader opens no shard with fewer copies because nodes are drained', () => {
    const drained = [2, 3].map((at) => node(at).dirId)
    const cluster = new Cluster({ lastShard: 4 }, { drained })
    expect(cluster.pass(2_000)).toEqual([])
    expect(cluster.waits).toMatch(/shard 4 cannot be opened/)
    cluster.say({ drained: [], slots: cluster.state.plan.plan.slots })
    expect(cluster.pass(2_000)).toMatchObject([{ type: 'openShard', nodes: { length: 3 } }])
  })

  it('the meta leader retires an empty shard after two minutes, and a new leader restarts that wait', () => {
    const cluster = new Cluster({ lastShard: 4 })
    cluster.next()
    cluster.say({ slots: { ...cluster.state.plan.plan.slots, leaving: [4] } })
    expect(cluster.pass(1.9 * MINUTE_MS)).toEqual([])
    cluster.leader = new SlotPlacement(RETIRE_MS)
    expect(cluster.pass(1.9 * MINUTE_MS)).toEqual([])
    expect(cluster.pass(0.2 * MINUTE_MS)).toMatchObject([{ type: 'retireShard', group: 4 }, { type: 'plan' }])
    expect(cluster.state.plan.plan.slots.leaving).toEqual([])
    expect(cluster.pass(MINUTE_MS)).toEqual([])
  })

  it('the meta leader backs off exponentially from moving slots that were frozen for too long', () => {
    const cluster = new Cluster({})
    const slots = cluster.slotsOf(1).slice(0, 2)
    cluster.say({ slots: { ...emptyPlan.slots, orders: [{ to: 2, slots }] } })
    for (const seconds of [10, 20, 40]) {
      const move = cluster.next()
      expect(move).toMatchObject({ type: 'moveSlots', from: 1, to: 2, slots })
      const id = cluster.state.appliedIndex
      for (const slot of slots)
        cluster.report({ type: 'slotsMoved', move: id, accepted: [], returned: [slot] })
      cluster.report({ type: 'moveEnded', move: id })
      expect(cluster.waits).toContain(`retrying in ${seconds} s`)
      expect(cluster.pass(seconds * 1_000 - 100)).toEqual([])
      cluster.leader.tick()
      cluster.leader.tick()
      // It looks again once a second while nothing changes.
      for (let ticks = 0; ticks < 20 && cluster.waits !== null; ticks += 1) cluster.leader.tick()
      expect(cluster.waits).toBe(null)
      cluster.apply({ type: 'plan', text: cluster.state.plan.text })
    }
  })

  it('the meta leader starts no move while the plan is paused, and undoes a move that the plan no longer wants', () => {
    const cluster = new Cluster({}, { movesAtOnce: 2 })
    const [one = 0] = cluster.slotsOf(1)
    const [two = 0] = cluster.slotsOf(3)
    const orders = [
      { to: 2, slots: [one] },
      { to: 1, slots: [two] },
    ]
    cluster.say({ paused: true, slots: { ...emptyPlan.slots, orders } })
    expect(cluster.pass(2_000)).toEqual([])
    cluster.say({ paused: false })
    expect(cluster.pass(2_000)).toMatchObject([
      { type: 'moveSlots', from: 1, to: 2, slots: [one] },
      { type: 'moveSlots', from: 3, to: 1, slots: [two] },
    ])
    const [first] = cluster.state.slots.moves
    cluster.say({ paused: true, slots: { ...emptyPlan.slots, orders: orders.slice(1) } })
    expect(cluster.pass(2_000)).toEqual([{ type: 'undoMove', move: first?.id }])
    // It was asked for, so that nothing has to wait.
    cluster.report({ type: 'slotsMoved', move: first?.id ?? 0, accepted: [], returned: [one] })
    cluster.say({ paused: false })
    expect(cluster.waits).toBe(null)
  })

  it('the meta leader reports that slots cannot leave a shard until other slots have arrived there', () => {
    const cluster = new Cluster({}, { movesAtOnce: 2 })
    const orders = [
      { to: 2, slots: cluster.slotsOf(1).slice(0, 2) },
      { to: 3, slots: cluster.slotsOf(2).slice(0, 2) },
    ]
    cluster.say({ slots: { ...emptyPlan.slots, orders } })
    expect(cluster.pass(2_000)).toMatchObject([{ type: 'moveSlots', from: 1, to: 2 }])
    expect(cluster.waits).toBe('slots cannot leave shard 2 until it has received those from shard 1')
  })

  it('every slot reaches its ordered shard, at whichever steps the meta leader changes', async () => {
    const turn = fc.record({
      dies: fc.boolean(),
      move: fc.nat(3),
      accepted: fc.nat(300),
      returned: fc.nat(3),
      ends: fc.boolean(),
    })
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.nat(limits.slots - 1), { minLength: 1, maxLength: 600 }),
        fc.array(turn, { maxLength: 40 }),
        fc.integer({ min: 1, max: 3 }),
        (chosen, turns, movesAtOnce) => {
          const slots = chosen.toSorted((left, right) => left - right)
          const orders = [2, 4, 5].map((to, at) => ({ to, slots: slots.filter((slot) => slot % 3 === at) }))
          const cluster = new Cluster({ lastShard: 5, orders }, { movesAtOnce })
          const { state } = cluster
          const faultless = Array.from({ length: 60 }, (_, move) => ({
            dies: false,
            move,
            accepted: limits.slots,
            returned: 0,
            ends: true,
          }))
          for (const { dies, move, accepted, returned, ends } of [...turns, ...faultless]) {
            if (dies) cluster.leader = new SlotPlacement(RETIRE_MS)
            for (let commands = 0; commands < 10 && cluster.next() !== null; commands += 1);
            expect(state.slots.moves.length).toBeLessThanOrEqual(movesAtOnce)
            const open = state.slots.moves[move % Math.max(1, state.slots.moves.length)]
            if (open === undefined) continue
            const back = open.slots.slice(accepted, accepted + returned)
            if (open.slots.length > 0)
              cluster.apply({
                type: 'slotsMoved',
                move: open.id,
                accepted: open.slots.slice(0, accepted),
                returned: back,
              })
            if (ends) cluster.apply({ type: 'moveEnded', move: open.id })
          }
          for (const { to, slots: ordered } of orders)
            expect(ordered.filter((slot) => state.map.slots[slot] !== to)).toEqual([])
          expect([state.slots.moves, state.plan.plan.slots.orders]).toEqual([[], []])
        },
      ),
      { numRuns: 60 },
    )
  })
})
