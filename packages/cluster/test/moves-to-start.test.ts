// Which planned moves may begin: few at a time, one copy to each node, and none ahead of its turn.
import type { ClusterPlan } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { movesToStart, type PlannedMove } from '../src/index.ts'
import { anyWorld } from './any-world.ts'
import { dirId, hostsOf, mapOf, PlacementWorld } from './placement-world.ts'

const to = (group: number, nodes: readonly number[]): PlannedMove => ({
  group,
  nodes: nodes.map(dirId),
  why: 'balance',
})

const worldOf = (plan: Partial<ClusterPlan> = {}): PlacementWorld =>
  new PlacementWorld(
    mapOf(8, [
      [1, 2, 3],
      [1, 2, 3],
      [1, 2, 3],
      [1, 2, 3],
    ]),
    plan,
  )

const beginOf = (
  { map, plan }: PlacementWorld,
  moves: readonly PlannedMove[],
  isOverdue = (): boolean => false,
): number[] => movesToStart(map, plan, moves, isOverdue).map(({ group }) => group)

describe('starting moves', () => {
  it('each node receives one copy at a time, and is kept free for an earlier move that is still waiting', () => {
    const moves = [to(1, [2, 3, 4]), to(2, [3, 4, 5]), to(3, [2, 3, 5]), to(4, [2, 3, 6])]
    expect(beginOf(worldOf(), moves)).toEqual([1, 4])
  })

  it('at most movesAtOnce moves start, and none start while the plan is paused', () => {
    const moves = [to(1, [2, 3, 4]), to(2, [2, 3, 5]), to(3, [2, 3, 6])]
    expect(beginOf(worldOf({ movesAtOnce: 2 }), moves)).toEqual([1, 2])
    expect(beginOf(worldOf({ paused: true }), moves)).toEqual([])
  })

  it('only one replica move of each shard starts at a time', () => {
    expect(beginOf(worldOf(), [to(1, [1, 2]), to(1, [1, 2, 4]), to(2, [1, 2, 5])])).toEqual([1, 2])
  })

  it('a replica move waits for open changes and their target nodes, but an overdue change does not hold it up', () => {
    const world = worldOf({ movesAtOnce: 2 })
    world.open(to(1, [2, 3, 4]))
    const moves = [to(1, [2, 3, 5]), to(2, [2, 3, 4]), to(3, [2, 3, 6]), to(4, [2, 3, 7])]
    expect(beginOf(world, moves)).toEqual([3])
    expect(beginOf(world, moves, () => true)).toEqual([2, 3])
  })

  it('no replica move starts to a node that the next step of a stuck change needs', () => {
    const world = worldOf()
    world.open(to(1, [2, 3, 4]))
    expect(beginOf(world, [to(1, [2, 4, 5]), to(2, [2, 3, 5])], () => true)).toEqual([2])
  })

  it('every planned replica move eventually starts, in any cluster', async () => {
    await fc.assert(
      fc.property(anyWorld, fc.integer({ min: 1, max: 5 }), (world, movesAtOnce) => {
        world.plan = { ...world.plan, movesAtOnce }
        for (let { moves } = world.next(); moves.length > 0; { moves } = world.next()) {
          const begun = movesToStart(world.map, world.plan, moves, () => false)
          expect(begun.length).toBeGreaterThan(0)
          expect(begun.length).toBeLessThanOrEqual(movesAtOnce)
          const coming = begun.flatMap(({ group, nodes }) => {
            const hosts = hostsOf(world.map.groups.find((one) => one.group === group))
            return nodes.filter((node) => !hosts.includes(node))
          })
          expect(new Set(coming).size).toBe(coming.length)
          for (const move of begun) world.take(move)
        }
      }),
      { numRuns: runsOf(300) },
    )
  })
})
