// Which changes of members are given up.
import { expect, it } from 'vitest'
import { planCancel } from '../src/index.ts'
import { dirId, mapOf, PlacementWorld } from './placement-world.ts'

it('a membership change towards a lost node is cancelled once it is overdue, and another node is then chosen', () => {
  const world = new PlacementWorld(mapOf(5, [[1, 2, 3]]))
  world.lost.add(dirId(2))
  const [move] = world.next().moves
  if (move === undefined) throw new Error('nothing is planned')
  const chosen = move.nodes.find((node) => [4, 5].map(dirId).includes(node)) ?? ''
  world.open(move)
  const cancelled = (hadTime = true): unknown => planCancel(world.map, world.plan, world.views, () => hadTime)
  expect(cancelled()).toBe(null)
  world.lost.add(chosen)
  expect(cancelled(false)).toBe(null)
  expect(cancelled()).toEqual({ group: 1, change: world.map.groups[1]?.change?.id })
  world.finish(1, true)
  expect(cancelled()).toBe(null)
  const next = world.settle().moves.at(-1)?.nodes ?? []
  expect(next).toHaveLength(3)
  expect(next).not.toContain(chosen)
})

it('a membership change that can finish without the lost nodes is not cancelled, however long it takes', () => {
  const shards = [
    [1, 2, 3, 4, 5],
    [1, 2, 3, 6, 7],
  ]
  const world = new PlacementWorld(mapOf(7, shards), { copies: 5 })
  world.full.add(dirId(7))
  for (const at of [4, 5]) world.lost.add(dirId(at))
  const [move] = world.next().moves
  if (move === undefined) throw new Error('nothing is planned')
  // Nobody else could take the place of the second one.
  expect(move.nodes.filter(world.views.isLost)).toHaveLength(1)
  world.open(move)
  const cancelled = (): unknown => planCancel(world.map, world.plan, world.views, () => true)
  expect(cancelled()).toBe(null)
  for (const at of [1, 2]) world.lost.add(dirId(at))
  expect(cancelled()).toMatchObject({ group: 1 })
})

it('a membership change whose new copy arrives damaged is cancelled, and the copy is made again', () => {
  const world = new PlacementWorld(mapOf(4, [[1, 2, 3]]))
  world.lost.add(dirId(2))
  const [move] = world.next().moves
  if (move === undefined) throw new Error('nothing is planned')
  world.open(move)
  const cancelled = (): unknown => planCancel(world.map, world.plan, world.views, () => true)
  expect(cancelled()).toBe(null)
  const copy = world.map.groups[1]?.replicas.find(({ node }) => node === dirId(4))
  world.quarantined.add(copy?.incarnation ?? 0)
  expect(cancelled()).toMatchObject({ group: 1 })
  world.finish(1, true)
  expect(world.settle().moves.at(-1)?.nodes).toContain(dirId(4))
})

it.each(['silent', 'reachable'])(
  'a drain of a %s node ends the copy to that node, and no other copy',
  (state) => {
    const world = new PlacementWorld(
      mapOf(4, [
        [1, 2, 3],
        [1, 2, 3],
      ]),
    )
    world.open({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'balance' })
    if (state === 'silent') world.silent.add(dirId(4))
    const cancelledByDrainOf = (at: number): unknown => {
      world.plan = { ...world.plan, drained: [dirId(at)] }
      return planCancel(world.map, world.plan, world.views, () => true)
    }
    expect([2, 3, 4].map(cancelledByDrainOf)).toMatchObject([null, null, { group: 1 }])
    world.finish(1, true)
    expect(world.next()).toEqual({ moves: [], waits: null })
  },
)
