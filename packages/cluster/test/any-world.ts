// Clusters in any state, for properties that have to hold in all of them.
import type { ClusterPlan, Copies, Labels } from '@quorate/protocol'
import * as fc from 'fast-check'
import { dirId, mapOf, PlacementWorld } from './placement-world.ts'

export const factors = fc.constantFrom<Copies>(1, 3, 5)
const someNodes = (most: number): fc.Arbitrary<number[]> => fc.uniqueArray(fc.nat(11), { maxLength: most })

/** Clusters in any state: members anywhere, nodes lost, silent, full or drained, replicas damaged, orders that may make no sense. */
export const anyWorld = fc
  .record({
    nodes: fc.integer({ min: 1, max: 12 }),
    shards: fc.array(fc.uniqueArray(fc.nat(11), { minLength: 1, maxLength: 6 }), {
      minLength: 1,
      maxLength: 12,
    }),
    meta: fc.uniqueArray(fc.nat(11), { minLength: 1, maxLength: 5 }),
    lost: someNodes(2),
    silent: someNodes(1),
    full: someNodes(2),
    drained: someNodes(3),
    quarantined: fc.array(fc.integer({ min: 2, max: 60 }), { maxLength: 4 }),
    copies: factors,
    /** A node that has lost its disk, and the one that it is now. */
    wiped: fc.option(fc.tuple(fc.nat(11), fc.nat(11))),
    isRemembered: fc.boolean(),
    labels: fc.array(fc.record({ zone: fc.nat(3), host: fc.nat(7) }), { minLength: 12, maxLength: 12 }),
    orders: fc.array(fc.record({ group: fc.nat(13), nodes: fc.array(fc.nat(12), { maxLength: 4 }) }), {
      maxLength: 3,
    }),
    isLabelled: fc.constantFrom('no', 'nested', 'any'),
    machines: fc.option(fc.array(fc.nat(5), { minLength: 12, maxLength: 12 })),
  })
  .map((given) => {
    const at = (one: number): number => (one % given.nodes) + 1
    const each = (list: readonly number[]): number[] => [...new Set(list.map(at))]
    const labels: Record<string, Labels> = {}
    for (const [index, { zone, host }] of given.labels.entries())
      if (given.isLabelled !== 'no')
        labels[dirId(index + 1)] = {
          zone: `z${given.isLabelled === 'nested' ? host % 4 : zone}`,
          host: `h${host}`,
        }
    const plan: Partial<ClusterPlan> = {
      copies: given.copies,
      drained: each(given.drained).map(dirId),
      labels,
      moves: given.orders.map(({ group, nodes }) => ({ group, nodes: nodes.map((one) => dirId(one + 1)) })),
    }
    const world = new PlacementWorld(mapOf(given.nodes, given.shards.map(each), each(given.meta)), plan)
    if (given.machines !== null) world.standOn(given.machines)
    for (const one of each(given.lost)) world.lost.add(dirId(one))
    for (const one of each(given.silent)) world.silent.add(dirId(one))
    for (const one of each(given.full)) world.full.add(dirId(one))
    for (const one of given.quarantined) if (one < world.map.nextIncarnation) world.quarantined.add(one)
    if (given.wiped !== null) {
      const [old, now] = given.wiped.map(at) as [number, number]
      world.wipe(old, now)
      if (given.isRemembered && old !== now) world.remembered.add(dirId(old))
    }
    return world
  })
