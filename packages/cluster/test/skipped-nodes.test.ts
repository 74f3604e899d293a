// Which nodes the view calls skipped, and why.
import type { NodeView } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { skippedNodes } from '../src/index.ts'
import { dirId, mapOf, PlacementWorld, upTo } from './placement-world.ts'

/** As many shards as nodes, all on the nodes 1 to 3, so each node's share is three replicas. */
function joined(nodes: number): PlacementWorld {
  return new PlacementWorld(
    mapOf(
      nodes,
      upTo(nodes).map(() => upTo(3)),
    ),
  ).reportSizes([])
}

function skippedIn(world: PlacementWorld, state: NodeView['state'] = 'up'): Record<string, unknown> {
  const { map, plan, views } = world
  const skipped = skippedNodes(map, plan, views, world.next(), () => state)
  return Object.fromEntries(map.nodes.map((node) => [node.name, skipped.get(node.dirId)]))
}

it.each([
  [-1, 0, { n4: { why: 'space', freeBytes: 5_000, neededBytes: 9_000 } }],
  [2, 2, { n4: { why: 'space', freeBytes: 8_000, neededBytes: 9_000 } }],
  [3, 3, {}],
])(
  'a node with room for %i replicas gets %i, and is named if that is less than its share',
  (room, moves, expected) => {
    const world = joined(4)
    world.room.set(dirId(4), room)
    expect(world.next().moves).toHaveLength(moves)
    expect(skippedIn(world)).toEqual(expected)
  },
)

it('every skipped node is named while other moves go on, but no drained node and no host that has its share', () => {
  const world = joined(8)
  for (const at of [1, 4, 7]) world.room.set(dirId(at), -1)
  world.silent.add(dirId(5))
  world.lost.add(dirId(6))
  world.plan = { ...world.plan, drained: [dirId(7)] }
  expect(world.next().moves).not.toEqual([])
  expect(skippedIn(world)).toEqual({
    n4: expect.objectContaining({ why: 'space' }) as unknown,
    n5: { why: 'unreachable' },
    n6: { why: 'unreachable' },
  })
})

it.each([
  ['full', 'space'],
  ['unfit', 'unfit'],
  ['up', 'not-ready'],
] as const)('a node that is %s, reports no space and may not join is skipped for "%s"', (state, why) => {
  const world = joined(4)
  world.room.clear()
  world.full.add(dirId(4))
  expect(skippedIn(world, state)).toEqual({ n4: { why } })
})

it('a spare node without space is named only if it would improve the spread', () => {
  const world = new PlacementWorld(mapOf(4, [upTo(3)])).reportSizes([])
  world.room.set(dirId(4), -1)
  expect(skippedIn(world)).toEqual({})
  expect(skippedIn(world.standOn([1, 2, 2, 4]))).toMatchObject({ n4: { why: 'space' } })
})

it('the second node of a cluster is skipped until a third has joined', () => {
  expect(skippedIn(new PlacementWorld(mapOf(2, [[1], [1]])))).toEqual({ n2: { why: 'too-few-nodes' } })
  expect(skippedIn(new PlacementWorld(mapOf(3, [[1], [1]])))).toEqual({})
})
