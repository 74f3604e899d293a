// What single rules of the placement make of small clusters, and what people are told where nothing can move.
import { type Labels, META_GROUP } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { spreadPenalty, type FailureDomain, failureDomainsOf } from '../src/spread.ts'
import { dirId, hostsOf, mapOf, shardsOf, upTo, PlacementWorld } from './placement-world.ts'

const worldOf = (nodes: number, ...shards: readonly (readonly number[])[]): PlacementWorld =>
  new PlacementWorld(mapOf(nodes, shards))

const all = (numbers: readonly number[]): string[] => numbers.map(dirId).toSorted()
const hostsNow = ({ map }: PlacementWorld, shard = 1): string[] => hostsOf(map.groups[shard]).toSorted()

/** Damages the replica of a shard on that node. */
const damage = ({ map, quarantined }: PlacementWorld, at: number, shard = 1): void => {
  for (const { node, incarnation } of map.groups[shard]?.replicas ?? [])
    if (node === dirId(at)) quarantined.add(incarnation)
}

describe('damaged replicas', () => {
  it('a damaged replica is recreated on another node, or else removed from its own node and added again', () => {
    const world = worldOf(3, [1, 2, 3])
    damage(world, 2)
    const [without, again] = world.settle().moves
    expect(without).toMatchObject({ group: 1, why: 'condemned' })
    expect(without?.nodes.toSorted()).toEqual(all([1, 3]))
    expect(again?.nodes.toSorted()).toEqual(all([1, 2, 3]))
    const larger = worldOf(4, [1, 2, 3])
    damage(larger, 2)
    expect(larger.settle().moves.map(({ nodes }) => nodes.toSorted())).toEqual([all([1, 3, 4])])
  })

  it('a damaged replica stays if no node, including its own, can take a new copy', () => {
    const world = worldOf(3, [1, 2, 3])
    damage(world, 2)
    world.full.add(dirId(2))
    expect(world.settle()).toEqual({ moves: [], waits: 'shard 1 needs another node to replace n2' })
  })
})

describe('lost replicas', () => {
  it('a lost replica stays until a node can replace it, and shards with the fewest healthy copies are repaired first', () => {
    const world = worldOf(7, [1, 2, 3, 4, 5], [1, 5, 6], [2, 3, 4])
    world.plan = { ...world.plan, copies: 5 }
    for (const at of [1, 2]) world.lost.add(dirId(at))
    expect(
      world
        .next()
        .moves.map(({ group }) => group)
        .slice(0, 3),
    ).toEqual([2, 3, 1])
    const small = worldOf(3, [1, 2, 3])
    small.lost.add(dirId(1))
    expect(small.settle().waits).toBe('shard 1 needs another node to replace n1')
  })

  it('no replica is replaced while more than a third of the hosts are lost, unless those hosts were wiped', () => {
    const world = worldOf(5, [1, 2, 3], [1, 2, 4])
    for (const at of [3, 4]) world.lost.add(dirId(at))
    expect(world.next()).toEqual({
      moves: [],
      waits: '2 of 4 nodes are lost, which suggests a network failure, so none is replaced',
    })
    // The fifth node is the fourth one again, with an empty disk.
    const nodes = world.map.nodes.map((node) =>
      node.name === 'n4' ? { ...node, name: `was-${node.dirId}`, peerAddress: 'm5:5' } : node,
    )
    world.map = { ...world.map, nodes }
    expect(world.settle().moves.length).toBeGreaterThan(0)
  })

  it('with automatic healing off, the planner replaces no replica, not even those of a wiped node', () => {
    const world = worldOf(4, [1, 2, 3])
    const nodes = world.map.nodes.map((node) =>
      node.name === 'n3' ? { ...node, name: `was-${node.dirId}`, peerAddress: 'm4:4' } : node,
    )
    world.map = { ...world.map, nodes }
    world.silent.add(dirId(3))
    expect(world.next(false)).toEqual({ moves: [], waits: null })
  })
})

describe('the number of copies', () => {
  it('in a cluster of two nodes, a shard keeps its one or two copies until the plan asks for one copy', () => {
    const world = worldOf(2, [1, 2], [1])
    expect(world.settle()).toEqual({ moves: [], waits: null })
    world.plan = { ...world.plan, copies: 1 }
    world.settle()
    expect(hostsNow(world)).toHaveLength(1)
  })

  it.each([1, 2, 3])(
    'a shard that shrinks to one copy keeps it on n%i, whose disk alone has space',
    (kept) => {
      const world = new PlacementWorld(mapOf(3, [[1, 2, 3]]), { copies: 1 })
      for (const at of [1, 2, 3]) if (at !== kept) world.full.add(dirId(at))
      expect(world.next().moves.map(({ nodes }) => nodes)).toEqual([[dirId(kept)]])
    },
  )

  it('a shard with four copies is reduced to three', () => {
    const world = worldOf(4, [1, 2, 3, 4])
    world.settle()
    expect(hostsNow(world)).toHaveLength(3)
  })
})

describe('ordered moves', () => {
  it('an ordered move is executed as given, and rebalancing does not undo it if other moves can even the load', () => {
    const world = worldOf(4, [1, 2, 3], [1, 2, 4], [1, 3, 4], [2, 3, 4])
    world.plan = { ...world.plan, moves: [{ group: 1, nodes: [2, 3, 4].map(dirId) }] }
    expect(world.settle(false).moves).toMatchObject([{ group: 1, why: 'ordered' }])
    // The order was fulfilled and is forgotten.
    world.plan = { ...world.plan, moves: [] }
    world.settle()
    expect(hostsNow(world)).toEqual(all([2, 3, 4]))
  })

  it.each([
    ['the number of copies', [1, 2, 3, 4, 5]],
    ['an even load', [1, 2, 4]],
  ])('an ordered move is not undone for the sake of %s while the order stands', (_, nodes) => {
    const world = worldOf(5, [1, 2, 3], [1, 2, 3])
    world.plan = { ...world.plan, moves: [1, 2].map((group) => ({ group, nodes: nodes.map(dirId) })) }
    const { moves } = world.next()
    expect(moves.map(({ group, why }) => [group, why])).toEqual([
      [1, 'ordered'],
      [2, 'ordered'],
    ])
  })

  it('an impossible ordered move is not executed, and the planner reports why', () => {
    const world = worldOf(4, [1, 2, 3])
    const order = (nodes: readonly number[], group = 1): void => {
      world.plan = { ...world.plan, moves: [{ group, nodes: nodes.map(dirId) }] }
    }
    order([2, 3, 4])
    world.full.add(dirId(4))
    expect(world.next(false).waits).toBe(
      'shard 1 cannot be moved as requested: n4 cannot accept a replica now',
    )
    world.plan = { ...world.plan, drained: [dirId(4)] }
    expect(world.next(false).waits).toBe('shard 1 cannot be moved as requested: n4 is being drained')
    for (const nodes of [[], [1, 1], [1, 9]]) {
      order(nodes)
      expect(world.next(false).moves).toEqual([])
    }
    order([1, 2, 3], 7)
    expect(world.next(false).moves).toEqual([])
    order([2], META_GROUP)
    expect(world.next(false).moves).toEqual([])
  })
})

it('a drained node keeps the replicas that no other node can take, and the planner reports why', () => {
  const world = worldOf(4, [1, 2, 3], [2, 3, 4])
  world.plan = { ...world.plan, drained: [3, 4].map(dirId) }
  expect(world.settle(false).waits).toMatch(/^n[34] cannot be drained: shard [12] needs another node$/)
  expect(hostsNow(world)).toHaveLength(3)
})

it('replicas are not rebalanced while a host is silent, and the planner reports why', () => {
  const world = worldOf(4, [1, 2, 3], [1, 2, 3])
  world.silent.add(dirId(2))
  expect(world.next()).toEqual({ moves: [], waits: 'replicas will be rebalanced when n2 is reachable again' })
})

it('replicas are not rebalanced right after a node was wiped, although its old directory was heard recently', () => {
  const world = worldOf(4, [1, 2, 3], [1, 2, 3])
  world.wipe(3, 4)
  world.remembered.add(dirId(3))
  expect(world.next()).toEqual({
    moves: [],
    waits: `replicas will be rebalanced when was-${dirId(3)} is reachable again`,
  })
})

const choices = (nodes: readonly number[], size: number): number[][] =>
  size === 0
    ? [[]]
    : nodes.flatMap((node, at) => choices(nodes.slice(at + 1), size - 1).map((rest) => [node, ...rest]))

describe('the spread of copies', () => {
  it('copies are spread over zones and hosts as well as any choice of nodes allows, if each host lies in one zone', async () => {
    const given = fc.record({
      nodes: fc.integer({ min: 3, max: 8 }),
      shards: fc.array(fc.uniqueArray(fc.nat(7), { minLength: 3, maxLength: 3 }), {
        minLength: 1,
        maxLength: 8,
      }),
      copies: fc.constantFrom(3 as const, 5 as const),
      hostOf: fc.array(fc.nat(5), { minLength: 8, maxLength: 8 }),
      zoneOf: fc.array(fc.nat(3), { minLength: 6, maxLength: 6 }),
    })
    await fc.assert(
      fc.property(given, ({ nodes, shards, copies, hostOf, zoneOf }) => {
        const labelsOf = (host: number): Labels => ({ host: `h${host}`, zone: `z${zoneOf[host]}` })
        const labels = Object.fromEntries(upTo(nodes).map((at) => [dirId(at), labelsOf(hostOf[at - 1] ?? 0)]))
        const hosts = shards.map((some) => [...new Set(some.map((at) => (at % nodes) + 1))])
        const world = new PlacementWorld(mapOf(nodes, hosts), { copies, labels })
        world.settle()
        const spots = new Map(
          failureDomainsOf(world.map.nodes, labels).map((spot, at) => [dirId(at + 1), spot]),
        )
        const penalty = (some: readonly string[]): number =>
          spreadPenalty(
            some.flatMap((node) => spots.get(node) ?? []),
            some.length,
          )
        for (const group of shardsOf(world.map)) {
          const present = hostsOf(group)
          const best = Math.min(
            ...choices(upTo(nodes), present.length).map((some) => penalty(some.map((at) => dirId(at)))),
          )
          expect(penalty(present)).toBe(best)
        }
      }),
      { numRuns: 200 },
    )
  })

  it('the spread penalty is worst for a quorum in one zone, then for two copies on one host, then for two in one zone', () => {
    const penalty = (...spots: readonly (readonly [string, string])[]): number =>
      spreadPenalty(
        spots.map(([zone, host]): FailureDomain => ({ zone, host, machine: host })),
        spots.length,
      )
    const even = penalty(['a', '1'], ['b', '2'], ['c', '3'], ['d', '4'], ['e', '5'])
    const zoneTwice = penalty(['a', '1'], ['a', '2'], ['b', '3'], ['b', '4'], ['c', '5'])
    const hostTwice = penalty(['a', '1'], ['a', '1'], ['b', '3'], ['c', '4'], ['d', '5'])
    const quorum = penalty(['a', '1'], ['a', '2'], ['a', '3'], ['b', '4'], ['c', '5'])
    expect(even).toBe(0)
    expect([quorum, even, hostTwice, zoneTwice].toSorted((one, other) => one - other)).toEqual([
      even,
      zoneTwice,
      hostTwice,
      quorum,
    ])
  })
})
