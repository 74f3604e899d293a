// Where the leaders of many shards go, how fast, and by which ways.
import { expect, it } from 'vitest'
import { LeaderWorld, steadyLoad } from '../../support/leader-world.ts'

it('leaders spread evenly from one node with few transfers for each shard', () => {
  for (const [nodes, shards, most] of [
    [3, 300, 2],
    [5, 1_000, 4],
    [9, 1_000, 6],
  ] as const) {
    const world = new LeaderWorld({ nodes, shards, rule: 'even', first: () => 0 })
    world.run(120_000)
    const counts = world.counts()
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1)
    expect(Math.max(...world.moves), `${nodes} nodes`).toBeLessThanOrEqual(most)
    const moves = world.moves.reduce((sum, count) => sum + count, 0)
    expect(moves, `${nodes} nodes`).toBeLessThan((1.4 * shards * (nodes - 1)) / nodes)
  }
})

it('the leaders of idle nodes gather on one node within 40 s, with one transfer each', () => {
  const world = new LeaderWorld({ nodes: 3, shards: 1_000, rule: 'auto', first: (shard) => shard % 3 })
  world.run(40_000)
  expect(world.counts()).toContain(1_000)
  expect(Math.max(...world.moves)).toBe(1)
})

it('balancing busy leaders never overloads a node', () => {
  for (const [nodes, shards, work] of [
    [3, 256, 1],
    [5, 256, 1],
    [5, 1_000, 1.2],
    [9, 256, 2],
  ] as const) {
    const world = new LeaderWorld({
      nodes,
      shards,
      load: steadyLoad(nodes, work),
      rule: 'auto',
      first: (shard) => shard % nodes,
    })
    world.run(300_000)
    expect(world.peak, `${nodes} nodes, ${shards} shards`).toBeLessThan(1)
  }
})

it('a node that refuses leadership is offered only one shard at a time', () => {
  const refusing = new Set([1, 2])
  const world = new LeaderWorld({ nodes: 3, shards: 300, rule: 'even', first: () => 0, refusing })
  world.run(120_000)
  expect(world.mostAtOnce).toBe(1)
  refusing.clear()
  world.run(120_000)
  expect(world.counts()).toEqual([100, 100, 100])
})
