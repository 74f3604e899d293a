// The leader of the meta group plans once a second, and begins the next moves of that plan whenever others end.
import type { MetaCommand, MetaState } from '@quorate/cluster'
import { type DirId, emptyPlan } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { dirId, mapOf, upTo, PlacementWorld } from '../../../../cluster/test/placement-world.ts'
import { Placement } from '../../../src/control/members/placement.ts'

const NODES = 20

const stateOf = ({ map, plan }: PlacementWorld): MetaState =>
  ({
    map,
    plan: { epoch: 1, text: '', plan: { ...emptyPlan, ...plan }, isReadable: true },
    refused: null,
  }) as MetaState

it('the moves of a plan begin one after another without replanning for each move', () => {
  const drained = [dirId(6)]
  const shards = upTo(30).map(() => [6, 7, 8])
  const world = new PlacementWorld(mapOf(NODES, shards, [1, 2, 3, 4, 5]), { drained, movesAtOnce: 2 })
  let polls = 0
  const mayJoin = (_node: DirId): boolean => {
    polls += 1
    return true
  }
  const always = (): boolean => true
  const placement = new Placement({
    self: dirId(1),
    settings: { replaceAfterMs: 0, retireMs: 120_000 },
    nodes: { isActive: always, isEligible: mayJoin, eligibilityOf: () => 'fit' },
  })
  const begin = (): number => {
    const command = placement.next(stateOf(world))
    if (command?.type !== 'assign') throw new Error(`no move, but ${JSON.stringify(command)}`)
    world.open({ ...command, why: 'drain' })
    placement.applied(stateOf(world))
    return command.group
  }
  placement.replanSoon()
  const open = [begin(), begin()]
  expect(placement.next(stateOf(world))).toBe(null)
  polls = 0
  for (let round = 1; round <= 10; round += 1) {
    const ended = open.shift() ?? 0
    world.finish(ended)
    placement.settled(ended)
    open.push(begin())
  }
  // Each step looks at the meta group; a plan of all shards would look at each node once more.
  expect(polls).toBeLessThanOrEqual(10 * NODES)
  expect(new Set(open).size).toBe(2)
})

it('the rest of a plan is not executed once a node falls silent, because the plan may rely on its copies', () => {
  const shards = upTo(4).map(() => [1, 2, 3])
  const world = new PlacementWorld(mapOf(4, shards, [1, 2, 3]), { movesAtOnce: 1 })
  const { isReachable, mayJoin } = world.views
  const placement = new Placement({
    self: dirId(1),
    settings: { replaceAfterMs: 30_000, retireMs: 120_000 },
    nodes: {
      isActive: isReachable,
      isEligible: mayJoin,
      eligibilityOf: () => 'fit',
    },
  })
  placement.replanSoon()
  const next = (): MetaCommand | null => placement.next(stateOf(world))
  const first = next()
  if (first?.type !== 'assign') throw new Error(`no move, but ${JSON.stringify(first)}`)
  world.open({ ...first, why: 'balance' })
  placement.applied(stateOf(world))
  world.silent.add(dirId(2))
  world.finish(first.group)
  placement.settled(first.group)
  expect(next()).toBe(null)
  world.silent.clear()
  placement.replanSoon()
  expect(next()).toMatchObject({ type: 'assign' })
})
