// Whether more copies of a group are on their way: what a new node waits for, and what keeps an old one that is to stop.
import { type ClusterPlan, META_GROUP, type ShardMap } from '@quorate/protocol'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  copiesToAwait,
  type ReplicationView,
  missingCopies,
  planMetaMembers,
  type PlacementViews,
  planPlacement,
} from '../src/index.ts'
import { anyWorld } from './any-world.ts'
import { dirId, hostsOf, mapOf, PlacementWorld } from './placement-world.ts'

/** What a node knows if it hears what others hear. `gone`: nodes that are silent for so long that they are lost. */
const viewsOf = ({ views }: PlacementWorld, change: Partial<ReplicationView> = {}): ReplicationView => ({
  isPresent: views.isReachable,
  mayJoin: views.mayJoin,
  isLost: views.isLost,
  membersOf: () => null,
  isAutomatic: true,
  ...change,
})

const three = [1, 2, 3]

interface Case {
  readonly nodes?: number
  readonly shards?: readonly (readonly number[])[]
  readonly meta?: readonly number[]
  readonly silent?: readonly number[]
  /** [the old directory, the new one]. */
  readonly wiped?: readonly [number, number]
  readonly plan?: Partial<ClusterPlan>
  readonly views?: Partial<ReplicationView>
}

function worldOf({
  nodes = 4,
  shards = [three],
  meta = three,
  silent = [],
  wiped,
  plan,
}: Case): PlacementWorld {
  const world = new PlacementWorld(mapOf(nodes, shards, meta), plan)
  for (const at of silent) world.silent.add(dirId(at))
  if (wiped !== undefined) world.wipe(...wiped)
  return world
}

describe('a missing copy of a shard', () => {
  const prospect = (given: Case): string | undefined => {
    const world = worldOf(given)
    const missing = missingCopies(world.map, world.plan, viewsOf(world, given.views))
    return missing.find(({ group }) => group === 1)?.prospect
  }
  it.each<[string, string | undefined, Case]>([
    ['is none where all hosts are there', undefined, {}],
    ['comes as soon as a host is silent, and not only once it is lost', 'coming', { silent: [1] }],
    ['comes to a node that was wiped', 'coming', { nodes: 4, wiped: [1, 4] }],
    ['comes to nobody where every node has one', 'nobody', { nodes: 3, silent: [1] }],
    ['comes to no drained node', 'nobody', { silent: [1], plan: { drained: [dirId(4)] } }],
    ['does not come while moves are paused', 'paused', { silent: [1], plan: { paused: true } }],
    ['does not come where operators order moves', 'ordered', { silent: [1], views: { isAutomatic: false } }],
    ['cannot come where the majority is away', 'noMajority', { silent: [1, 2] }],
    [
      'does not come where too many nodes are away',
      'outage',
      {
        nodes: 5,
        shards: [
          [1, 2, 3],
          [3, 4, 5],
        ],
        silent: [1, 4],
      },
    ],
    [
      'does not come to a second node, as two copies are no better than one',
      'nobody',
      { nodes: 2, shards: [[1]] },
    ],
    [
      'takes the place of one of two that are away',
      'coming',
      {
        nodes: 8,
        shards: [[1, 2, 3, 4, 5], [6], [7]],
        silent: [1, 2],
        plan: { copies: 5, drained: [6, 7].map(dirId) },
      },
    ],
    ['comes to a second and a third node', 'coming', { nodes: 3, shards: [[1]] }],
    ['is none where one copy is wanted', undefined, { nodes: 3, shards: [[1]], plan: { copies: 1 } }],
  ])('%s', (_, expected, given) => {
    expect(prospect(given)).toBe(expected)
  })

  it('is missing until it has come', () => {
    const world = worldOf({ silent: [1] })
    const prospects = (): string[] =>
      missingCopies(world.map, world.plan, viewsOf(world))
        .filter(({ group }) => group === 1)
        .map((one) => one.prospect)
    world.open({ group: 1, nodes: [2, 3, 4].map(dirId), why: 'lost' })
    expect(prospects()).toEqual(['coming'])
    // A move that was begun goes on.
    world.plan = { ...world.plan, paused: true }
    expect(prospects()).toEqual(['coming'])
    world.finish(1)
    expect(prospects()).toEqual([])
  })

  /** The silent nodes stay silent until they are lost. */
  const laterOf = (world: PlacementWorld): PlacementViews => {
    world.plan = { ...world.plan, moves: [] }
    world.quarantined.clear()
    world.remembered.clear()
    return { ...world.views, isLost: (node) => !world.views.isReachable(node) }
  }

  it('is not waited for where the planner has nothing left to do, whatever the cluster looks like', () => {
    fc.assert(
      fc.property(anyWorld, (world) => {
        const views = laterOf(world)
        for (let move = planPlacement(world.map, world.plan, views, true).moves[0]; move !== undefined;) {
          world.take(move)
          move = planPlacement(world.map, world.plan, views, true).moves[0]
        }
        for (let nodes = planMetaMembers(world.map, world.plan, views); nodes !== null;) {
          world.take({ group: META_GROUP, nodes, why: 'copies' })
          nodes = planMetaMembers(world.map, world.plan, views)
        }
        const known = viewsOf(world, { isLost: views.isLost })
        const left = missingCopies(world.map, world.plan, known)
        expect(left.filter((one) => one.prospect === 'coming')).toEqual([])
        const nodes = world.map.nodes.map(({ dirId: node }) => node).filter(views.isReachable)
        expect(nodes.flatMap((node) => copiesToAwait(world.map, world.plan, known, node))).toEqual([])
      }),
    )
  })

  it('is waited for where the planner would copy one, whatever the cluster looks like', () => {
    fc.assert(
      fc.property(anyWorld, (world) => {
        const views = laterOf(world)
        const known = viewsOf(world, { isLost: views.isLost })
        const coming = missingCopies(world.map, world.plan, known).filter((one) => one.prospect === 'coming')
        const copied = planPlacement(world.map, world.plan, views, true).moves.filter(
          ({ group, nodes, why }) => {
            const hosts = hostsOf(world.map.groups.find((one) => one.group === group))
            const isCopied = nodes.some((node) => !hosts.includes(node))
            return why === 'lost' && isCopied && hosts.filter(views.isReachable).length < world.plan.copies
          },
        )
        expect(coming.map(({ group }) => group)).toEqual(
          expect.arrayContaining(copied.map(({ group }) => group)),
        )
      }),
    )
  })
})

describe('a node that is to stop stays for a shard', () => {
  const awaited = (world: PlacementWorld, change: Partial<ReplicationView> = {}): number[] => {
    const membersOf: ReplicationView['membersOf'] = (group) => world.underWay.get(group)?.hosts ?? null
    return copiesToAwait(world.map, world.plan, viewsOf(world, { membersOf, ...change }), dirId(1))
  }
  const moving = (given: Case, nodes: readonly number[]): PlacementWorld => {
    const world = worldOf(given)
    world.open({ group: 1, nodes: nodes.map(dirId), why: 'balance' })
    return world
  }

  it('whose copy here is being replaced, and goes if the new host does so, too', () => {
    const world = moving({}, [2, 3, 4])
    expect(awaited(world)).toEqual([1])
    world.silent.add(dirId(4))
    expect(awaited(world)).toEqual([])
  })

  it('and not where another copy is replaced that nobody misses', () => {
    expect(awaited(moving({}, [1, 2, 4]))).toEqual([])
  })

  it('that would lose its majority while a wiped node gets its copies again', () => {
    const shards = [three, three]
    const world = worldOf({ shards, meta: [2], wiped: [3, 4] })
    expect(awaited(world)).toEqual([1, 2])
    world.take({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'lost' })
    expect(awaited(world)).toEqual([2])
    world.silent.add(dirId(4))
    expect(awaited(world)).toEqual([])
  })

  it('that has its only copy here, and gets more', () => {
    expect(awaited(worldOf({ nodes: 3, shards: [[1]], meta: three }))).toEqual([1])
    expect(awaited(worldOf({ nodes: 2, shards: [[1]], meta: [2] }))).toEqual([])
  })

  it('and not for a node that may come back', () => {
    const world = worldOf({ silent: [3], meta: [2] })
    expect(awaited(world)).toEqual([])
    expect(awaited(world, { isLost: (node) => node === dirId(3) })).toEqual([1])
  })

  it('if it is drained and others can take its place', () => {
    const plan = { drained: [dirId(1)] }
    expect(awaited(worldOf({ plan }))).toEqual([META_GROUP, 1])
    expect(awaited(worldOf({ plan, nodes: 3 }))).toEqual([])
  })

  it('and where it hosts nothing at all it goes at once', () => {
    const map: ShardMap = mapOf(4, [[2, 3, 4]], [2, 3, 4])
    expect(awaited(new PlacementWorld(map))).toEqual([])
  })
})
