// Plans of who hosts the meta group, executed one after the other.
import { META_GROUP } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { planMetaMembers } from '../src/index.ts'
import { anyWorld } from './any-world.ts'
import { dirId, hostsOf, mapOf, upTo, PlacementWorld } from './placement-world.ts'

const planOf = ({ map, plan, views }: PlacementWorld): string[] | null => planMetaMembers(map, plan, views)

/** Executes plans until there is none. Returns the members. */
function settle(world: PlacementWorld): string[] {
  let changes = 0
  for (let nodes = planOf(world); nodes !== null; nodes = planOf(world)) {
    // The meta group refuses a change to such a node, and would be asked for it again and again.
    expect(nodes.filter((node) => world.map.leaving.includes(node))).toEqual([])
    world.take({ group: META_GROUP, nodes, why: 'copies' })
    expect((changes += 1)).toBeLessThan(10)
  }
  return hostsOf(world.map.groups[0]).toSorted()
}

const metaOf = (nodes: number, members: readonly number[]): PlacementWorld => {
  const world = new PlacementWorld(mapOf(nodes, []))
  if (members.length > 1) world.take({ group: META_GROUP, nodes: members.map(dirId), why: 'copies' })
  return world
}

const all = (numbers: readonly number[]): string[] => numbers.map(dirId).toSorted()

describe('the members of the meta group', () => {
  it('the meta group has one, three or five members, depending on the number of nodes', () => {
    for (const [nodes, size] of [1, 1, 3, 3, 5, 5, 5].entries())
      expect(settle(metaOf(nodes + 1, [1]))).toHaveLength(size)
  })

  it.each([
    [[1, 1, 2, 2, 3, 3], 3],
    [[1, 1, 2, 2, 3, 3, 4, 4], 3],
    [[1, 1, 2, 2, 3, 4, 5], 5],
  ])(
    'the members of the meta group are on distinct machines if the nodes are on the machines %j',
    (machines, size) => {
      const world = metaOf(machines.length, [1, 2, 3, 4, 5]).standOn(machines)
      const members = settle(world)
      expect(members).toHaveLength(size)
      expect(new Set(machines.filter((_, at) => members.includes(dirId(at + 1)))).size).toBe(size)
    },
  )

  it('a meta member on a drained node is replaced only if another node can take its place', () => {
    const world = metaOf(4, [1, 2, 3])
    world.plan = { ...world.plan, drained: [dirId(2)] }
    expect(settle(world)).toEqual(all([1, 3, 4]))
    world.plan = { ...world.plan, drained: [dirId(1), dirId(2)] }
    expect(settle(world)).toEqual(all([1, 3, 4]))
  })

  it('lost meta members are replaced, even if there are too few nodes to replace all of them', () => {
    const world = metaOf(6, [1, 2, 3, 4, 5])
    for (const at of [1, 2]) world.lost.add(dirId(at))
    const members = settle(world)
    expect(members).toHaveLength(5)
    for (const at of [3, 4, 5, 6]) expect(members).toContain(dirId(at))
  })

  it('a damaged meta member is recreated on its own node if there is no other node', () => {
    const world = metaOf(3, [1, 2, 3])
    const damaged = world.map.groups[0]?.replicas.find(({ node }) => node === dirId(2))?.incarnation ?? 0
    world.quarantined.add(damaged)
    expect(settle(world)).toEqual(all([1, 2, 3]))
    expect(world.map.groups[0]?.replicas.map(({ incarnation }) => incarnation)).not.toContain(damaged)
  })

  it('a node that leaves the cluster is taken out of the meta group and then removed from the map', () => {
    const world = metaOf(6, [1, 2, 3, 4, 5])
    world.map = { ...world.map, leaving: [dirId(4)] }
    expect(settle(world)).toEqual(all([1, 2, 3, 5, 6]))
    expect(world.map.removed).toEqual([dirId(4)])
    const small = metaOf(3, [1, 2, 3])
    small.map = { ...small.map, leaving: [dirId(3)] }
    expect(settle(small)).toEqual(all([1, 2]))
  })

  it('a node can leave the meta group even if another member was wiped and has rejoined', () => {
    const world = metaOf(4, [1, 2, 3])
    world.plan = { ...world.plan, drained: [dirId(1)] }
    world.wipe(2, 4)
    world.lost.add(dirId(2))
    world.map = { ...world.map, leaving: [dirId(3)] }
    expect(settle(world)).toEqual(all([1, 4]))
  })

  it('the meta members stay unchanged without a quorum, or if no node can replace a lost member', () => {
    const world = metaOf(4, [1, 2, 3])
    world.lost.add(dirId(1))
    world.full.add(dirId(4))
    expect(planOf(world)).toBe(null)
    world.full.clear()
    world.silent.add(dirId(2))
    expect(planOf(world)).toBe(null)
  })

  it('the members of the meta group are spread over zones', () => {
    const world = metaOf(9, [1, 2, 3, 4, 5])
    const zoneOf = (at: number): string => (at <= 5 ? 'a' : at <= 7 ? 'b' : 'c')
    world.plan = {
      ...world.plan,
      labels: Object.fromEntries(upTo(9).map((at) => [dirId(at), { zone: zoneOf(at) }])),
    }
    const members = settle(world)
    const zones = upTo(9)
      .filter((at) => members.includes(dirId(at)))
      .map(zoneOf)
    expect(zones.toSorted()).toEqual(['a', 'a', 'b', 'b', 'c'].slice(0, zones.length))
  })

  it('while the plan is paused, the meta members change only for a node that leaves the cluster', () => {
    const world = metaOf(5, [1, 2, 3])
    world.plan = { ...world.plan, paused: true }
    expect(planOf(world)).toBe(null)
    world.map = { ...world.map, leaving: [dirId(3)] }
    expect(planOf(world)).not.toContain(dirId(3))
  })

  it('changes of the meta members are safe and terminate, in any cluster', async () => {
    await fc.assert(
      fc.property(anyWorld, fc.option(fc.nat(11)), (world, leaving) => {
        const node = leaving === null ? undefined : world.map.nodes[leaving]
        const isEmpty = world.map.groups.every(
          ({ group, replicas }) => group === META_GROUP || replicas.every((one) => one.node !== node?.dirId),
        )
        if (node !== undefined && isEmpty && world.map.nodes.length > 1)
          world.map = { ...world.map, leaving: [node.dirId] }
        settle(world)
      }),
      { numRuns: 500 },
    )
  })
})
