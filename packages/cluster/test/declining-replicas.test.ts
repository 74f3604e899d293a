// What the planners do about replicas that decline entries (rule 52).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { movesToStart, planCancel, planPlacement } from '../src/index.ts'
import { anyWorld } from './any-world.ts'
import { dirId, hostsOf, mapOf, PlacementWorld, upTo } from './placement-world.ts'

/** Two shards on the nodes 1 to 3, of which node 3 is full. `rooms` says how many replicas fit on each further node. */
function withFullNode(...rooms: readonly number[]): PlacementWorld {
  const world = new PlacementWorld(mapOf(3 + rooms.length, [upTo(3), upTo(3)]))
  for (const [at, room] of [9, 9, 9, ...rooms].entries()) world.room.set(dirId(at + 1), room)
  world.fill(3)
  return world
}

it('in any cluster with full disks, moves end, and a declining replica is exchanged for one on a node with space', async () => {
  const rooms = fc.array(fc.integer({ min: -1, max: 4 }), { minLength: 12, maxLength: 12 })
  await fc.assert(
    fc.property(anyWorld, rooms, (world, room) => {
      for (const at of upTo(12))
        if (world.full.has(dirId(at))) world.fill(at)
        else world.room.set(dirId(at), room[at - 1])
      let movesLeft = world.next().moves.length * 2 + 5
      for (let [move] = world.next().moves; move !== undefined; [move] = world.next().moves) {
        const hosts = hostsOf(world.map.groups[move.group])
        const coming = move.nodes.filter((node) => !hosts.includes(node))
        world.take(move)
        expect((movesLeft -= 1)).toBeGreaterThanOrEqual(0)
        const fits = coming.every((node) => world.room.get(node) >= 0)
        expect(fits || !['full', 'balance', 'labels'].includes(move.why)).toBe(true)
        if (move.why !== 'full') continue
        expect([coming.length, move.nodes.length]).toEqual([1, hosts.length])
      }
    }),
    { numRuns: runsOf(100) },
  )
})

it('declining replicas are replaced one at a time, and not before their time', () => {
  const world = withFullNode(1, 1)
  const early = planPlacement(
    world.map,
    world.plan,
    { ...world.views, hasDeclinedTooLong: () => false },
    true,
  )
  expect(early.moves.map(({ why }) => why)).not.toContain('full')
  const start = () => movesToStart(world.map, world.plan, world.next().moves, () => false)
  expect(start()).toMatchObject([{ group: 1, why: 'full' }])
  world.open(start()[0])
  expect(start()).toEqual([])
  world.finish(1)
  expect(start()).toMatchObject([{ group: 2, why: 'full' }])
})

it.each([
  [[], 0],
  [[0.99], 0],
  [[1], 1],
])(
  'if further nodes have room for %j replicas, %i move, and the plan says why no more do',
  (rooms, count) => {
    const { moves, waits } = withFullNode(...rooms).settle()
    expect([moves.length, waits]).toEqual([count, `shard ${count + 1} needs a node with space to replace n3`])
  },
)

it('a running copy uses up the space of its node, although the report does not show it yet', () => {
  const world = withFullNode(1)
  const report = { ...world.views.spaceOf(dirId(4)), sizes: new Map() }
  world.open(world.next().moves[0])
  const spaceOf = (node: string) => (node === dirId(4) ? report : world.views.spaceOf(node))
  expect(planPlacement(world.map, world.plan, { ...world.views, spaceOf }, true).moves).toEqual([])
})

it('balancing gives the freed node a replica only if it then keeps twice its reserve', () => {
  const world = withFullNode(2)
  world.settle()
  world.full.clear()
  world.room.set(dirId(3), 0.99)
  expect(world.next()).toEqual({ moves: [], waits: null })
  world.room.set(dirId(3), 1)
  expect(world.next().moves).toMatchObject([{ why: 'balance' }])
})

it('full nodes are no sign of a network failure, even if they are more than a third', () => {
  const world = new PlacementWorld(mapOf(5, [upTo(3), [1, 2, 4]]))
  world.room.set(dirId(5), 2)
  for (const at of [3, 4]) world.fill(at)
  expect(world.settle().moves.map(({ why }) => why)).toEqual(['full', 'full'])
})

it('a shard does not shrink to a declining replica, even if an operator asks for it or drains the others', () => {
  const world = withFullNode()
  const moves = [{ group: 1, nodes: [dirId(3)] }]
  world.plan = { ...world.plan, copies: 1, drained: [1, 2].map(dirId), moves }
  expect(world.next(false).waits).toBe('shard 1 cannot be moved as requested: the disk of n3 is full')
  world.settle()
  expect(world.loads([3])).toEqual([0])
})

it('a change that needs a declining replica is cancelled', () => {
  const world = withFullNode()
  world.open({ group: 1, nodes: [dirId(3)], why: 'copies' })
  expect(planCancel(world.map, world.plan, world.views, () => true)).toMatchObject({ group: 1 })
})
