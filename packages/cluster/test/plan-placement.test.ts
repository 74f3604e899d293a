// Plans of who hosts what, executed move by move: each step is safe, they end, and nothing is left to do.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { placeReplicas } from '../src/index.ts'
import { anyWorld, factors } from './any-world.ts'
import { dirId, fewestMoves, hostsOf, mapOf, shardsOf, upTo, PlacementWorld } from './placement-world.ts'

/** A cluster as it is founded: shards on the nodes 1 to `nodes`, of which there may be more. */
const founded = (nodes: number, shards: number, copies: number, all = nodes): PlacementWorld =>
  new PlacementWorld(
    mapOf(
      all,
      placeReplicas(upTo(shards), nodes, copies).map((hosts) => hosts.map((at) => at + 1)),
    ),
  )

describe('the placement planner', () => {
  it('every planned move is safe and the plan leaves nothing to do, in any cluster', async () => {
    await fc.assert(
      fc.property(anyWorld, fc.boolean(), (world, isAutomatic) => {
        const reasons = world.settle(isAutomatic).moves.map(({ why }) => why)
        const isOrdered = reasons.every((why) => why === 'drain' || why === 'ordered')
        expect(isAutomatic || isOrdered).toBe(true)
      }),
      { numRuns: runsOf(500) },
    )
  })

  it('placement terminates even if the plan is recomputed after each move', async () => {
    await fc.assert(
      fc.property(anyWorld, (world) => {
        const most = world.next().moves.length * 2 + 5
        let moves = 0
        for (let [move] = world.next().moves; move !== undefined; [move] = world.next().moves) {
          world.take(move)
          moves += 1
          expect(moves).toBeLessThanOrEqual(most)
        }
      }),
      { numRuns: runsOf(500) },
    )
  })

  it("a wiped node's new directory takes the place of its old directory if no other node can join the shard", () => {
    const drained = founded(5, 1, 5, 6)
    drained.plan = { ...drained.plan, copies: 5, drained: [dirId(1), dirId(2)] }
    drained.silent.add(dirId(1))
    const damaged = founded(5, 1, 5, 6)
    damaged.plan = { ...damaged.plan, copies: 5 }
    damaged.lost.add(dirId(1))
    const replica = shardsOf(damaged.map)[0]?.replicas.find(({ node }) => node === dirId(2))
    damaged.quarantined.add(replica?.incarnation ?? 0)
    for (const world of [drained, damaged]) {
      world.wipe(2, 6)
      world.settle()
      expect(hostsOf(shardsOf(world.map)[0])).toContain(dirId(6))
    }
  })

  it('the placement plan does not depend on the order in which the nodes are listed', async () => {
    await fc.assert(
      fc.property(anyWorld, fc.iterator(fc.nat(), { minLength: Infinity }), (world, order) => {
        const plan = world.next()
        const keys = new Map(world.map.nodes.map((node) => [node, order.next().value]))
        const nodes = world.map.nodes.toSorted((one, other) => (keys.get(one) ?? 0) - (keys.get(other) ?? 0))
        world.map = { ...world.map, nodes }
        expect(world.next()).toEqual(plan)
      }),
      { numRuns: runsOf(500) },
    )
  })

  it('new nodes get their share of the replicas with the fewest possible moves', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 3, max: 9 }),
        fc.integer({ min: 1, max: 64 }),
        fc.integer({ min: 0, max: 4 }),
        (nodes, shards, added) => {
          const world = founded(nodes, shards, 3, nodes + added)
          const fewest = fewestMoves(world.loads(upTo(nodes + added)))
          expect(world.settle().moves).toHaveLength(fewest)
          expect(fewestMoves(world.loads(upTo(nodes + added)))).toBe(0)
        },
      ),
    )
  })

  it('drained nodes are emptied if other nodes can take their replicas', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 4, max: 12 }),
        fc.integer({ min: 1, max: 40 }),
        fc.uniqueArray(fc.integer({ min: 1, max: 12 }), { maxLength: 8 }),
        (nodes, shards, some) => {
          const world = founded(nodes, shards, 3)
          const drained = some.filter((at) => at <= nodes).slice(0, nodes - 3)
          world.plan = { ...world.plan, drained: drained.map(dirId) }
          const hosted = world.loads(drained).reduce((sum, load) => sum + load, 0)
          const rest = upTo(nodes).filter((at) => !drained.includes(at))
          expect(world.settle().waits).toBe(null)
          expect(world.loads(drained).every((load) => load === 0)).toBe(true)
          expect(fewestMoves(world.loads(rest))).toBe(0)
          // A founded cluster is nearly even, so that little more has to move than was on the drained nodes.
          expect(world.copied).toBeLessThanOrEqual(hosted + nodes)
        },
      ),
    )
  })

  it("the number of copies follows the plan's setting up and down, and is never even", async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 7 }),
        fc.integer({ min: 1, max: 20 }),
        fc.array(factors, { minLength: 1, maxLength: 4 }),
        (nodes, shards, wanted) => {
          const world = founded(1, shards, 1, nodes)
          for (const factor of wanted) {
            world.plan = { ...world.plan, copies: factor }
            world.settle()
            const most = Math.min(factor, nodes % 2 === 0 ? nodes - 1 : nodes)
            for (const group of shardsOf(world.map)) expect(hostsOf(group)).toHaveLength(most)
          }
        },
      ),
    )
  })
})

const MIB = 1_048_576
const anySizes = (count: number): fc.Arbitrary<number[]> =>
  fc.array(
    fc.integer({ min: 0, max: 40 }).map((step) => Math.round(MIB * 1.2 ** step)),
    { minLength: count, maxLength: count },
  )

/** Drains these nodes and no others, and plans again after each move, as the meta leader does. Returns the bytes copied. */
function settleWithout(world: PlacementWorld, drained: readonly number[]): number {
  const before = world.copiedBytes
  world.plan = { ...world.plan, drained: drained.map(dirId) }
  for (let [move] = world.next().moves; move !== undefined; [move] = world.next().moves) world.take(move)
  return world.copiedBytes - before
}

const sumOfSmallest = (sizes: readonly number[], count: number): number =>
  sizes
    .toSorted((one, other) => one - other)
    .slice(0, count)
    .reduce((sum, bytes) => sum + bytes, 0)

describe('placement of uneven shards', () => {
  it.each(upTo(8))('the only large shard, %i, stays in place while three nodes join', (large) => {
    const world = founded(3, 8, 3, 6).reportSizes(upTo(8).map((at) => (at === large ? 500 * MIB : 4_000)))
    for (const absent of [[5, 6], [6], []]) expect(settleWithout(world, absent)).toBeLessThan(MIB)
    expect(world.loads(upTo(6))).toEqual([4, 4, 4, 4, 4, 4])
  })

  it('three nodes that join at once, and their drain, copy the fewest possible bytes', async () => {
    await fc.assert(
      fc.property(anySizes(8), (sizes) => {
        const world = founded(3, 8, 3, 6).reportSizes(sizes)
        const least = 3 * sumOfSmallest(sizes, 4)
        expect([settleWithout(world, []), settleWithout(world, [4, 5, 6])]).toEqual([least, least])
      }),
      { numRuns: runsOf(40) },
    )
  })

  it('three nodes that join in turn copy on average within 2 % of the fewest possible bytes', async () => {
    const ratios = (await fc.sample(anySizes(8), { numRuns: 100 })).map((sizes) => {
      const world = founded(3, 8, 3, 6).reportSizes(sizes)
      for (const absent of [[5, 6], [6], []]) settleWithout(world, absent)
      // The fourth node needs six different shards, and the next two nodes need four each.
      return world.copiedBytes / (sumOfSmallest(sizes, 6) + 2 * sumOfSmallest(sizes, 4))
    })
    expect(ratios.reduce((sum, ratio) => sum + ratio) / ratios.length).toBeLessThan(1.02)
  })

  it('placement terminates even if all sizes change after each move, and new sizes then start no move', async () => {
    await fc.assert(
      fc.property(anyWorld, fc.iterator(anySizes(12), { minLength: Infinity }), (world, sizes) => {
        const next = () => world.reportSizes(sizes.next().value).next().moves
        let left = next().length * 2 + 5
        for (let [move] = next(); move !== undefined; [move] = next()) {
          world.take(move)
          expect((left -= 1)).toBeGreaterThanOrEqual(0)
        }
        expect(next()).toEqual([])
      }),
      { numRuns: runsOf(100) },
    )
  })

  it("balancing does not undo an operator's move of the smallest shard", () => {
    const world = new PlacementWorld(mapOf(2, [[1], [1], [2], [2]]), { copies: 1 })
    world.reportSizes([MIB, 9 * MIB, 9 * MIB, 5 * MIB]).take({ group: 1, nodes: [dirId(2)], why: 'ordered' })
    expect(world.settle().moves).toEqual([{ group: 4, nodes: [dirId(1)], why: 'balance' }])
  })

  it('balancing undoes neither of two moves to the same node', () => {
    const world = new PlacementWorld(mapOf(2, [[1], [1], [1], [2], [2], [2]]), { copies: 1 })
    world.reportSizes([1, 1, 9, 9, 5, 7].map((size) => size * MIB))
    for (const group of [1, 2]) world.take({ group, nodes: [dirId(2)], why: 'ordered' })
    expect(world.settle().moves.map(({ group }) => group)).toEqual([5, 6])
  })
})
