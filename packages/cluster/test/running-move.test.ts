// A running move is described, and cancelled, from the map, the plan and the report of the shard's leader, whoever has started it.
import type { ClusterView, MoveView } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type ChangeReport, clusterView, planCancel } from '../src/index.ts'
import { anyWorld } from './any-world.ts'
import { dirId, mapOf, PlacementWorld, shardsOf, upTo } from './placement-world.ts'

/** Returns what the leader of a shard reports while its learners are empty. */
function reportsOf(world: PlacementWorld, report: Partial<ChangeReport> = {}): Map<number, ChangeReport> {
  return new Map(
    shardsOf(world.map).map(({ group, replicas, change }) => {
      const old = replicas.filter(({ node }) => world.underWay.get(group)?.hosts.includes(node))
      const voters = old.map(({ incarnation }) => incarnation)
      return [change?.id ?? 0, { voters, bytes: 100, copiedBytes: 0, ...report }]
    }),
  )
}

function viewOf(world: PlacementWorld, reports = reportsOf(world), replaceAfterMs = 1): ClusterView {
  const { map, plan, views } = world
  const inputs = {
    decidedBy: dirId(1),
    replaceAfterMs,
    views,
    reports,
    placement: world.next(),
    possible: [],
  }
  return clusterView(map, { plan, epoch: 1 }, { ...inputs, currentPlan: plan, stateOf: () => 'up' })
}

const underWay = (...given: Parameters<typeof viewOf>): readonly MoveView[] => viewOf(...given).underWay

const twoShards = (nodes: number): PlacementWorld =>
  new PlacementWorld(
    mapOf(
      nodes,
      upTo(2).map(() => [1, 2, 3]),
    ),
  )

it.each<[string, (world: PlacementWorld) => unknown]>([
  ['balance', () => {}],
  ['lost', (world) => world.lost.add(dirId(3))],
  ['condemned', (world) => world.quarantined.add(2)],
  ['full', (world) => world.reportSizes([1, 1]).fill(3)],
  ['copies', (world) => (world.plan = { ...world.plan, copies: 5 })],
  ['drain', (world) => (world.plan = { ...world.plan, drained: [dirId(3)] })],
  ['labels', (world) => world.standOn([1, 2, 2, 4, 5])],
  [
    'ordered',
    (world) => (world.plan = { ...world.plan, moves: [{ group: 1, nodes: [1, 2, 4].map(dirId) }] }),
  ],
])('a move that was planned for the reason %s runs for that reason', (why, arrange) => {
  const world = twoShards(5)
  arrange(world)
  const [move] = world.next().moves
  if (move?.why !== why) throw new Error(`the first move is ${JSON.stringify(move)}`)
  world.open(move)
  expect(underWay(world)).toMatchObject([{ why }])
  expect(underWay(world, new Map())).toMatchObject([{ why }])
})

it('every move of the planner has a reason while it runs, and an ordered move stays ordered', async () => {
  await fc.assert(
    fc.property(anyWorld, (world) => {
      for (const move of world.next().moves) {
        world.open(move)
        const [{ why, coming } = { why: 'unknown', coming: [] }] = underWay(world)
        expect(why).toMatch(move.why === 'ordered' ? /^ordered$/ : /^(?!unknown)/)
        expect(coming).toHaveLength(world.underWay.get(move.group)?.coming.length ?? 0)
        world.finish(move.group)
      }
    }),
    { numRuns: 60 },
  )
})

it('a move that the planner would not make has no reason once its order is withdrawn', () => {
  const world = twoShards(4)
  world.open({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'ordered' })
  expect(underWay(world, reportsOf(world), 0)).toMatchObject([{ why: 'unknown' }])
  world.finish(1)
  world.open({ group: 1, nodes: [1, 2, 3].map(dirId), why: 'ordered' })
  expect(underWay(world)).toMatchObject([{ why: 'unknown' }])
})

it('a replica that the previous change has added does not count as coming again', () => {
  const world = twoShards(6)
  world.take({ group: 2, nodes: [1, 2, 4].map(dirId), why: 'ordered' })
  world.open({ group: 2, nodes: [1, 4, 5].map(dirId), why: 'ordered' })
  const expected = { coming: ['n5'], going: ['n2'] }
  expect(underWay(world)).toMatchObject([{ ...expected, bytes: 100 }])
  expect(underWay(world, new Map())).toMatchObject([expected])
  expect(underWay(world, new Map())[0]).not.toHaveProperty('copiedBytes')
  world.finish(2)
  world.open({ group: 2, nodes: [1, 4, 5, 2, 6].map(dirId), why: 'ordered' })
  expect(underWay(world)).toMatchObject([{ coming: ['n2', 'n6'], bytes: 200 }])
})

it('the copied bytes never exceed the size, and reach it with the last configuration', () => {
  const world = twoShards(4)
  world.open({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'balance' })
  const voters = world.map.groups[1]?.change?.target ?? []
  const copied = (report: Partial<ChangeReport>): unknown =>
    underWay(world, reportsOf(world, report))[0]?.copiedBytes
  expect([{ copiedBytes: 40 }, { copiedBytes: 140 }, { voters }].map(copied)).toEqual([40, 100, 100])
})

it('the loss of a founder cancels no copy, although its id precedes that of the new replica', () => {
  const world = twoShards(4)
  world.open({ group: 2, nodes: [2, 3, 4].map(dirId), why: 'balance' })
  world.lost.add(dirId(3))
  expect(planCancel(world.map, world.plan, world.views, () => true)).toBe(null)
})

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

it.each(['lost', 'drained'])('a copy goes on if the newcomer of the previous change is %s', (state) => {
  const world = new PlacementWorld(mapOf(5, [[1, 2, 3]]))
  const before = [1, 2, 4].map(dirId)
  world.take({ group: 1, nodes: before, why: 'balance' })
  world.open({ group: 1, nodes: [1, 4, 5].map(dirId), why: 'balance' })
  const cancelledBy = (at: number): unknown => {
    if (state === 'lost') world.lost.add(dirId(at))
    else world.plan = { ...world.plan, drained: [dirId(at)] }
    return planCancel(
      world.map,
      world.plan,
      world.views,
      () => true,
      () => before,
    )
  }
  expect([4, 5].map(cancelledBy)).toMatchObject([null, { group: 1 }])
})

it('the view says that a drained node stays in the meta group if no node can replace it', () => {
  const world = new PlacementWorld(mapOf(4, [[1]]), { copies: 1 })
  world.take({ group: 0, nodes: [1, 2, 3].map(dirId), why: 'copies' })
  world.plan = { ...world.plan, drained: [dirId(3)] }
  expect(viewOf(world).waits).toBe(null)
  world.full.add(dirId(4))
  expect(viewOf(world).waits).toBe('no node can replace n3 in the meta group')
})

it('the meta group blocks no drain if the cluster has no further node', () => {
  const world = new PlacementWorld(mapOf(3, [[1]], [1, 2, 3]), { copies: 1, drained: [dirId(3)] })
  expect(viewOf(world).waits).toBe(null)
})
