// Whether more copies of a group are on their way: what a new node waits for, and what keeps an old one that is to stop.
import { type ClusterPlan, META_GROUP, type ShardMap } from '@quorate/protocol'
import * as fc from 'fast-check'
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

describe('missing copies', () => {
  const prospect = (given: Case): string | undefined => {
    const world = worldOf(given)
    const missing = missingCopies(world.map, world.plan, viewsOf(world, given.views))
    return missing.find(({ group }) => group === 1)?.prospect
  }
  it.each<[string, string | undefined, Case]>([
    ['no copy is missing if all hosts are reachable', undefined, {}],
    [
      'a copy is reported as coming as soon as its host is silent, before the host counts as lost',
      'coming',
      { silent: [1] },
    ],
    ['a copy is reported as coming to a node that was wiped', 'coming', { nodes: 4, wiped: [1, 4] }],
    [
      'a missing copy has no target if every node already hosts the shard',
      'nobody',
      { nodes: 3, silent: [1] },
    ],
    [
      'a missing copy has no target if the only free node is drained',
      'nobody',
      { silent: [1], plan: { drained: [dirId(4)] } },
    ],
    [
      'a missing copy is reported as paused while moves are paused',
      'paused',
      { silent: [1], plan: { paused: true } },
    ],
    [
      'a missing copy waits for an operator if automatic moves are off',
      'ordered',
      { silent: [1], views: { isAutomatic: false } },
    ],
    ['a missing copy cannot be replaced while its shard has no majority', 'noMajority', { silent: [1, 2] }],
    [
      'a missing copy is not replaced while so many nodes are silent that it looks like an outage',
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
      'a single copy gets no second copy, because two copies tolerate no more failures than one',
      'nobody',
      { nodes: 2, shards: [[1]] },
    ],
    [
      'a copy is reported as coming if only one of two silent hosts can be replaced',
      'coming',
      {
        nodes: 8,
        shards: [[1, 2, 3, 4, 5], [6], [7]],
        silent: [1, 2],
        plan: { copies: 5, drained: [6, 7].map(dirId) },
      },
    ],
    [
      'copies are reported as coming if a shard with one copy can have three',
      'coming',
      { nodes: 3, shards: [[1]] },
    ],
    [
      'no copy is missing if the plan asks for only one copy',
      undefined,
      { nodes: 3, shards: [[1]], plan: { copies: 1 } },
    ],
  ])('%s', (_, expected, given) => {
    expect(prospect(given)).toBe(expected)
  })

  it('a copy is reported as coming until its move has finished, even if the plan is paused meanwhile', () => {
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

  it('no copy is reported as coming or awaited once the planner has nothing left to do', async () => {
    await fc.assert(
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

  it('a missing copy is reported as coming whenever the planner would replace it', async () => {
    await fc.assert(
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

describe('the copies that a stopping node waits for', () => {
  const awaited = (world: PlacementWorld, change: Partial<ReplicationView> = {}): number[] => {
    const membersOf: ReplicationView['membersOf'] = (group) => world.underWay.get(group)?.hosts ?? null
    return copiesToAwait(world.map, world.plan, viewsOf(world, { membersOf, ...change }), dirId(1))
  }
  const moving = (given: Case, nodes: readonly number[]): PlacementWorld => {
    const world = worldOf(given)
    world.open({ group: 1, nodes: nodes.map(dirId), why: 'balance' })
    return world
  }

  it('a stopping node waits while its own copy is being replaced, unless the new host falls silent', () => {
    const world = moving({}, [2, 3, 4])
    expect(awaited(world)).toEqual([1])
    world.silent.add(dirId(4))
    expect(awaited(world)).toEqual([])
  })

  it("a stopping node does not wait for the move of another node's healthy copy", () => {
    expect(awaited(moving({}, [1, 2, 4]))).toEqual([])
  })

  it('a stopping node waits if a shard would lose its majority while a wiped node gets its copies back', () => {
    const shards = [three, three]
    const world = worldOf({ shards, meta: [2], wiped: [3, 4] })
    expect(awaited(world)).toEqual([1, 2])
    world.take({ group: 1, nodes: [1, 2, 4].map(dirId), why: 'lost' })
    expect(awaited(world)).toEqual([2])
    world.silent.add(dirId(4))
    expect(awaited(world)).toEqual([])
  })

  it('a stopping node waits if it has the only copy of a shard that is about to get more copies', () => {
    expect(awaited(worldOf({ nodes: 3, shards: [[1]], meta: three }))).toEqual([1])
    expect(awaited(worldOf({ nodes: 2, shards: [[1]], meta: [2] }))).toEqual([])
  })

  it('a stopping node waits for the replacement of a lost node, but not for a node that may come back', () => {
    const world = worldOf({ silent: [3], meta: [2] })
    expect(awaited(world)).toEqual([])
    expect(awaited(world, { isLost: (node) => node === dirId(3) })).toEqual([1])
  })

  it('a drained node waits before it stops only if other nodes can take its copies', () => {
    const plan = { drained: [dirId(1)] }
    expect(awaited(worldOf({ plan }))).toEqual([META_GROUP, 1])
    expect(awaited(worldOf({ plan, nodes: 3 }))).toEqual([])
  })

  it('a stopping node that hosts no replicas does not wait', () => {
    const map: ShardMap = mapOf(4, [[2, 3, 4]], [2, 3, 4])
    expect(awaited(new PlacementWorld(map))).toEqual([])
  })
})
