// Where slots are to be after a change of shards: the fewest that do it move, nothing else does, and it is executed to the end.
import { limits, type MapNode, serializePlan, type ShardChange, type ShardMap } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import {
  changePlan,
  emptiedShards,
  encodeMetaCommand,
  type MetaCommand,
  MetaState,
  placeSlots,
  slotMovesToStart,
  slotMoveToUndo,
  slotsView,
  withoutDoneSlots,
} from '../../src/index.ts'
import { plannedOwners } from '../../src/slots/change-slot-plan.ts'
import { bestShards } from '../../src/slots/rendezvous.ts'

const node: MapNode = { dirId: 'a'.repeat(32), name: 'n1', peerAddress: 'h:1', clientAddress: 'c:1' }

/** A cluster of one node that changes its plan and carries it out by commands alone. */
class SlotPlanCluster {
  readonly state: MetaState = MetaState.create('c'.repeat(32))

  constructor(shards: number) {
    this.apply({ type: 'form', nodes: [node], shards, replicas: 1, bytesMax: 0 })
    this.apply({ type: 'open' })
  }

  get map(): ShardMap {
    return this.state.map
  }

  apply(command: MetaCommand): string | null {
    const { state } = this
    const index = state.appliedIndex + 1
    state.apply({ index, term: 1, type: 'commands', stamp: index, payload: encodeMetaCommand(command) })
    return state.refused
  }

  /** Returns null, or why the change was refused. */
  request(requested: ShardChange | 'cancel'): string | null {
    const { map, plan, slots } = this.state
    const change = { movesAtOnce: 4, ...(requested === 'cancel' ? { moves: [] } : { shards: requested }) }
    const result = changePlan(map, plan.plan, change, slots)
    if ('code' in result) return result.code
    const again = changePlan(map, plan.plan, change, slots)
    expect('plan' in again && serializePlan(again.plan)).toBe(serializePlan(result.plan))
    this.apply({ type: 'plan', text: serializePlan(result.plan) })
    return null
  }

  get view(): ReturnType<typeof slotsView> {
    const { map, plan, slots } = this.state
    return slotsView(map, slots, plan.plan.slots, null)
  }

  counts(): Map<number, number> {
    return new Map(this.view.shards.map(({ shard, slots }) => [shard, slots]))
  }

  /** Takes the next step of the plan, with every slot accepted at once; returns false if there is none. */
  step(): boolean {
    const { map, plan, slots } = this.state
    const { lastShard } = plan.plan.slots
    if (Math.max(slots.lastGroup, map.groups.at(-1)?.group ?? 0) < lastShard)
      return this.apply({ type: 'openShard', nodes: [node.dirId] }) === null
    const [move] = slotMovesToStart(map, slots.moves, plan.plan, () => false)
    if (move !== undefined) {
      expect(this.apply(move)).toBe(null)
      expect(plan.plan.slots.leaving).not.toContain(move.to)
      const { appliedIndex } = this.state
      this.apply({ type: 'slotsMoved', move: appliedIndex, accepted: move.slots, returned: [] })
      return this.apply({ type: 'moveEnded', move: appliedIndex }) === null
    }
    const [empty] = emptiedShards(map, slots.moves, plan.plan)
    if (empty !== undefined) return this.apply({ type: 'retireShard', group: empty }) === null
    const tidied = withoutDoneSlots(this.state, plan.plan)
    if (tidied === plan.plan) return false
    return this.apply({ type: 'plan', text: serializePlan(tidied) }) === null
  }

  /** Begins what may begin, and undoes what must not go on, without waiting for any of it. */
  begin(): void {
    const { state } = this
    const { plan } = state.plan
    const undone = slotMoveToUndo(state.map, state.slots.moves, plan)
    if (undone !== null) this.apply({ type: 'undoMove', move: undone })
    for (const move of slotMovesToStart(state.map, state.slots.moves, plan, () => false)) this.apply(move)
  }

  /** Lets the newest move go on: its target takes some slots, whether they are to come back or not, and others come back. */
  goOn(accepted: number, returned: number): void {
    const { id, slots } = this.state.slots.moves.at(-1) ?? { id: 0, slots: [] }
    const back = slots.slice(accepted, accepted + returned)
    this.apply({ type: 'slotsMoved', move: id, accepted: slots.slice(0, accepted), returned: back })
    this.apply({ type: 'moveEnded', move: id })
  }

  /** Ends what is open: some of its slots have moved, the others come back. */
  end(): void {
    while (this.state.slots.moves.length > 0) {
      const { slots } = this.state.slots.moves.at(-1) as { slots: readonly number[] }
      this.goOn(Math.ceil(slots.length / 2), slots.length)
    }
  }

  finish(): void {
    let steps = 0
    while (this.step()) {
      steps += 1
      if (steps > 5_000) expect.fail('the plan never ends')
    }
    const { orders, leaving } = this.state.plan.plan.slots
    expect([orders, leaving]).toEqual([[], []])
  }
}

interface Changed {
  readonly from: number
  readonly to: number | undefined
}

const changed = (before: ShardMap, after: ShardMap): Changed[] =>
  [...before.slots.entries()]
    .map(([slot, from]) => ({ from, to: after.slots[slot] }))
    .filter(({ from, to }) => from !== to)

describe('slots', () => {
  it('with equal weights, bestShards gives the same owners as the placement at bootstrap', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.integer({ min: 1, max: 2_000 }), { minLength: 1, maxLength: 20 }),
        (ids) => {
          const shards = ids.toSorted((one, other) => one - other)
          const best = bestShards(new Map(ids.map((shard) => [shard, 1]))).shards
          expect(Buffer.compare(Buffer.from(best.buffer), Buffer.from(placeSlots(shards).buffer))).toBe(0)
        },
      ),
      { numRuns: runsOf(20) },
    )
  })

  it.each([1, 2, 8, 100])(
    'a shard added to %d shards gets its share of the slots, and removing it returns them to their old owners',
    (shards) => {
      const cluster = new SlotPlanCluster(shards)
      const { map } = cluster
      expect(cluster.request({ do: 'add' })).toBe(null)
      const { least, left, spread } = cluster.view
      expect([left, least]).toEqual(Array(2).fill(Math.round(limits.slots / (shards + 1))))
      expect(spread[0]).toBeGreaterThan(shards === 100 ? 0.6 : 0.9)
      expect(spread[1]).toBeLessThan(shards === 100 ? 1.4 : 1.1)
      cluster.finish()
      expect(changed(map, cluster.map)).toHaveLength(left)
      expect(new Set(changed(map, cluster.map).map(({ to }) => to))).toEqual(new Set([shards + 1]))
      expect(cluster.request({ do: 'remove', shard: shards + 1 })).toBe(null)
      cluster.finish()
      expect(cluster.map.slots).toEqual(map.slots)
      expect(cluster.map.groups).toEqual(map.groups)
    },
  )

  it('removing a shard moves only the slots of that shard', () => {
    const cluster = new SlotPlanCluster(8)
    const { map } = cluster
    const own = cluster.counts().get(3)
    expect(cluster.request({ do: 'remove', shard: 3 })).toBe(null)
    expect(cluster.view).toMatchObject({ left: own, least: own, done: 0 })
    cluster.finish()
    expect(new Set(changed(map, cluster.map).map(({ from }) => from))).toEqual(new Set([3]))
    expect(new Set(changed(map, cluster.map).map(({ to }) => to)).size).toBe(7)
    expect(cluster.request({ do: 'remove', shard: 3 })).toBe('UNKNOWN_SHARD')
  })

  it('a split halves the slots of a shard, and a merge restores them', () => {
    const cluster = new SlotPlanCluster(3)
    const { map } = cluster
    const own = cluster.counts().get(2) ?? 0
    cluster.request({ do: 'split', shard: 2 })
    expect(cluster.view.shards.at(-1)).toMatchObject({ shard: 4, state: 'planned', weight: 0.5, slots: 0 })
    cluster.finish()
    expect(cluster.counts().get(4)).toBe(Math.floor(own / 2))
    expect(cluster.counts().get(2)).toBe(Math.ceil(own / 2))
    cluster.request({ do: 'merge', shard: 4, into: 2 })
    cluster.finish()
    expect(cluster.map.slots).toEqual(map.slots)
    expect(cluster.state.plan.plan.slots.weights).toEqual({})
  })

  it("a shard's share of the slots follows its weight down and back up", () => {
    const cluster = new SlotPlanCluster(8)
    const { map } = cluster
    cluster.request({ do: 'weight', shard: 5, weight: 0.5 })
    cluster.finish()
    expect(cluster.counts().get(5)).toBe(Math.round((limits.slots * 0.5) / 7.5))
    expect(changed(map, cluster.map).every(({ from }) => from === 5)).toBe(true)
    cluster.request({ do: 'weight', shard: 5, weight: 1 })
    cluster.finish()
    expect(cluster.counts().get(5)).toBe(limits.slots / 8)
    // The founding gave it a few more or less than its share.
    expect(changed(map, cluster.map).length).toBeLessThan(limits.slots / 100)
  })

  it('slots that are moved by count or by slot number stay with their new shard when other slots move', () => {
    const cluster = new SlotPlanCluster(3)
    const own = cluster.counts().get(1) ?? 0
    cluster.request({ do: 'move', from: 1, to: 2, slots: 100 })
    cluster.finish()
    expect(cluster.counts().get(1)).toBe(own - 100)
    cluster.request({ do: 'move', to: 3, slots: [5, 6, 7] })
    cluster.finish()
    expect(cluster.map.slots.slice(5, 8)).toEqual(Uint32Array.of(3, 3, 3))
    expect(cluster.request({ do: 'move', from: 1, to: 2, slots: own })).toBe('BAD_REQUEST')
    cluster.request({ do: 'remove', shard: 1 })
    cluster.finish()
    expect(cluster.map.slots.slice(5, 8)).toEqual(Uint32Array.of(3, 3, 3))
    expect(cluster.counts().get(2)).toBeGreaterThan(limits.slots / 2)
  })

  it('cancelling a split and a merge of the same new shard leaves no extra shard', () => {
    const cluster = new SlotPlanCluster(3)
    expect(cluster.request({ do: 'split', shard: 1 })).toBe(null)
    expect(cluster.request({ do: 'merge', shard: 4, into: 1 })).toBe(null)
    expect(cluster.request('cancel')).toBe(null)
    cluster.finish()
    expect(cluster.map.groups).toHaveLength(4)
  })

  it('after a cancel, slots stay where they are and shards that were not opened yet are forgotten', () => {
    const cluster = new SlotPlanCluster(2)
    cluster.request({ do: 'add', count: 2 })
    for (let steps = 0; steps < 3; steps += 1) cluster.step()
    const { map } = cluster
    cluster.request({ do: 'remove', shard: 1 })
    cluster.request('cancel')
    expect(cluster.view).toMatchObject({ left: 0, done: 0, least: 0 })
    cluster.finish()
    expect(cluster.map).toEqual(map)
    cluster.request({ do: 'add' })
    expect(cluster.view.shards.at(-1)).toMatchObject({ shard: 5, state: 'planned' })
  })

  it.each<ShardChange>([
    { do: 'split', shard: 1 },
    { do: 'merge', shard: 1, into: 2 },
    { do: 'weight', shard: 2, weight: 5 },
    { do: 'remove', shard: 3 },
  ])('cancelling the change %o restores the earlier distribution of slots', (change) => {
    const cluster = new SlotPlanCluster(3)
    cluster.request({ do: 'weight', shard: 3, weight: 2 })
    cluster.finish()
    const { view } = cluster
    cluster.request(change)
    cluster.request({ do: 'weight', shard: 1, weight: 3 })
    cluster.request('cancel')
    expect(cluster.view).toEqual(view)
    cluster.finish()
    expect(cluster.view).toEqual(view)
  })

  it('a cancel that comes after the slots have moved keeps the new weights', () => {
    const cluster = new SlotPlanCluster(3)
    cluster.request({ do: 'merge', shard: 1, into: 2 })
    while (cluster.map.slots.includes(1)) cluster.step()
    cluster.request('cancel')
    cluster.finish()
    expect(cluster.state.plan.plan.slots.weights).toEqual({ 2: 2 })
  })

  it('a shard that was removed before it was opened never gets slots, whatever is requested next', () => {
    const cluster = new SlotPlanCluster(2)
    cluster.request({ do: 'add' })
    cluster.request({ do: 'remove', shard: 3 })
    cluster.request({ do: 'weight', shard: 1, weight: 2 })
    expect(plannedOwners(cluster.map, cluster.state.plan.plan.slots)).not.toContain(3)
    expect(cluster.request({ do: 'split', shard: 3 })).toBe('BAD_REQUEST')
    cluster.finish()
    expect([...cluster.counts().keys()]).toEqual([1, 2])
  })

  it('slots that arrive at a shard after its removal was requested are moved back', () => {
    const cluster = new SlotPlanCluster(2)
    const { map } = cluster
    cluster.request({ do: 'add' })
    cluster.step()
    cluster.begin()
    cluster.request({ do: 'remove', shard: 3 })
    cluster.begin()
    expect(cluster.state.slots.moves).toMatchObject([{ to: 3, back: true }])
    cluster.goOn(100, limits.slots)
    expect(cluster.counts().get(3)).toBe(100)
    cluster.finish()
    expect(Buffer.compare(Buffer.from(cluster.map.slots.buffer), Buffer.from(map.slots.buffer))).toBe(0)
    expect(cluster.map.groups).toEqual(map.groups)
  })

  it('a shard whose slots have all moved away is retired even after a cancel', () => {
    const cluster = new SlotPlanCluster(3)
    cluster.request({ do: 'merge', shard: 1, into: 2 })
    cluster.request({ do: 'remove', shard: 3 })
    while (cluster.map.slots.includes(1)) cluster.step()
    expect(cluster.map.slots.includes(3)).toBe(true)
    cluster.request('cancel')
    cluster.finish()
    expect(cluster.map.groups.map(({ group }) => group)).toEqual([0, 2, 3])
  })

  it('slots end up with their planned owners, whatever is requested while they move', async () => {
    const shard = fc.integer({ min: 1, max: 7 })
    const change: fc.Arbitrary<ShardChange | 'cancel'> = fc.oneof(
      fc.record({
        do: fc.constant('add' as const),
        count: fc.integer({ min: 1, max: 2 }),
        weight: fc.constantFrom(0.5, 1, 2),
      }),
      fc.record({ do: fc.constant('remove' as const), shard }),
      fc.record({ do: fc.constant('split' as const), shard }),
      fc.record({ do: fc.constant('merge' as const), shard, into: shard }),
      fc.record({ do: fc.constant('weight' as const), shard, weight: fc.constantFrom(0.5, 1, 3) }),
      fc.record({
        do: fc.constant('move' as const),
        from: shard,
        to: shard,
        slots: fc.integer({ min: 1, max: 900 }),
      }),
      fc.record({ do: fc.constant('move' as const), to: shard, slots: fc.constant([1, 2, 3]) }),
      fc.constant('cancel' as const),
    )
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 4 }),
        fc.array(fc.record({ change, steps: fc.nat(6), accepted: fc.nat(300), returned: fc.nat(300) }), {
          maxLength: 8,
        }),
        (shards, turns) => {
          const cluster = new SlotPlanCluster(shards)
          for (const turn of turns) {
            const isAtRest = cluster.view.left === 0
            const refused = cluster.request(turn.change)
            const { left, least, shards: allocations } = cluster.view
            // From rest, each change moves as few slots as its result needs; named slots are moved whatever the shares.
            const isMinimal =
              !isAtRest ||
              refused !== null ||
              left === least ||
              Array.isArray((turn.change as { slots?: unknown }).slots)
            expect(isMinimal).toBe(true)
            // Nothing is planned for a shard that leaves.
            expect(
              allocations.every(({ state, slotsPlanned }) => state !== 'leaving' || slotsPlanned === 0),
            ).toBe(true)
            for (let steps = 0; steps < turn.steps; steps += 1) {
              if (cluster.state.slots.moves.length === 0) cluster.step()
              if (steps % 2 === 0) cluster.begin()
              else cluster.goOn(turn.accepted, turn.returned)
            }
          }
          // After a cancel slots stay where they arrive all the same.
          cluster.end()
          const planned = plannedOwners(cluster.map, cluster.state.plan.plan.slots)
          cluster.finish()
          expect(Buffer.compare(Buffer.from(cluster.map.slots.buffer), Buffer.from(planned.buffer))).toBe(0)
        },
      ),
      { numRuns: runsOf(50) },
    )
  })

  it('adding, removing and reweighting shards is planned correctly for about 1,000 shards', () => {
    const cluster = new SlotPlanCluster(1_000)
    for (const change of [
      { do: 'add', count: 24 },
      { do: 'remove', shard: 7 },
      { do: 'weight', shard: 8, weight: 2 },
    ] as const) {
      const { map, plan, slots } = cluster.state
      const began = process.cpuUsage()
      const result = changePlan(map, plan.plan, { shards: change }, slots)
      const { user, system } = process.cpuUsage(began)
      const ms = (user + system) / 1_000
      expect(result).toHaveProperty('plan')
      cluster.request(change)
      const { left, least, spread } = cluster.view
      console.log(
        `${change.do}: ${ms.toFixed(0)} ms, ${left} slots move, ${least} at least, spread ${spread.map((one) => one.toFixed(2)).join(' to ')}`,
      )
      expect(left).toBeGreaterThanOrEqual(least)
    }
    expect([...cluster.counts().keys()].slice(-2)).toEqual([1_023, 1_024])
  })
})
