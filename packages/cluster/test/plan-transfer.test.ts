// Transfers converge and are never handed back, whatever the rule. Spread leaders end within one of each other if every node hosts every shard.
import type { LeaderPolicy, NodeUtilization } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { type LedShard, type LeaderView, type NodeLoad, planTransfer } from '../src/index.ts'

/** The leader of each shard, the nodes that host it, and how busy each node is. */
interface World {
  readonly hosts: readonly (readonly number[])[]
  readonly leader: number[]
  readonly rule: LeaderPolicy
  readonly times: readonly (NodeUtilization | null)[]
  /** The machine of each node. */
  readonly machines: readonly string[]
}

const IDLE: NodeUtilization = { busyPercent: 2, freeCpuPercent: 150 }
const BUSY: NodeUtilization = { busyPercent: 90, freeCpuPercent: 150 }
const CROWDED: NodeUtilization = { busyPercent: 95, freeCpuPercent: 0 }

const name = (node: number): string => `n${node}`
const count = ({ leader }: World, node: number): number => leader.filter((one) => one === node).length

/** Every shard has a work of 1. */
const timeOf = (time: NodeUtilization | null | undefined, leads: number): NodeUtilization | null =>
  time ? { ...time, work: leads } : null

const loadOf = (world: World, node: number): NodeLoad => ({
  leads: count(world, node),
  time: timeOf(world.times[node], count(world, node)),
  host: world.machines[node] ?? name(node),
})

function viewOf(world: World, nodes: number, self: number): LeaderView {
  const shards: LedShard[] = []
  for (const [group, leader] of world.leader.entries())
    if (leader === self)
      shards.push({
        group,
        isSettled: true,
        successors: (world.hosts[group] ?? []).filter((host) => host !== self).map(name),
      })
  const others = new Map(
    Array.from({ length: nodes }, (_, node) => node)
      .filter((node) => node !== self)
      .map((node) => [name(node), loadOf(world, node)] as const),
  )
  return {
    self: name(self),
    own: loadOf(world, self),
    others,
    rule: world.rule,
    isDrained: false,
    isPreferred: null,
    returning: () => [],
    wasAnyBusy: false,
    wasCpuSaturated: false,
    workOf: () => 1,
    maxTransfersTo: () => Infinity,
    shards: () => shards,
  }
}

interface Move {
  readonly shards: readonly number[]
  readonly to: number
}

function act(world: World, nodes: number, self: number): Move | null {
  const transfer = planTransfer(viewOf(world, nodes, self))
  return transfer === null ? null : { shards: transfer.groups, to: Number(transfer.to.slice(1)) }
}

function execute(world: World, move: Move | null): void {
  if (move !== null) for (const shard of move.shards) world.leader[shard] = move.to
}

const isStill = (world: World, nodes: number): boolean =>
  Array.from({ length: nodes }, (_, node) => act(world, nodes, node)).every((one) => one === null)

const time = fc.record({ busyPercent: fc.nat(100), freeCpuPercent: fc.nat(400) })

const worldsWith = (
  rules: fc.Arbitrary<LeaderPolicy>,
): fc.Arbitrary<{ nodes: number; everywhere: boolean; world: World }> =>
  fc
    .record({
      nodes: fc.integer({ min: 1, max: 9 }),
      shards: fc.integer({ min: 1, max: 300 }),
      everywhere: fc.boolean(),
      seed: fc.array(fc.nat(1_000), { minLength: 300, maxLength: 300 }),
      rule: rules,
      times: fc.array(fc.option(time, { freq: 30 }), { minLength: 9, maxLength: 9 }),
      machines: fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 9, maxLength: 9 }),
    })
    .map(({ nodes, shards, everywhere, seed, rule, times, machines }) => {
      const replicas = everywhere ? nodes : Math.min(3, nodes)
      const hosts = Array.from({ length: shards }, (_, shard) =>
        Array.from({ length: replicas }, (_unused, at) => ((seed[shard] ?? 0) + at) % nodes),
      )
      const leader = hosts.map((of, shard) => of[(seed[299 - shard] ?? 0) % of.length] ?? 0)
      // A machine has one number of free CPUs.
      const free = new Map(machines.map((machine, node) => [machine, times[node]?.freeCpuPercent ?? 0]))
      const known = times.map(
        (one, node) => one && { ...one, freeCpuPercent: free.get(machines[node] ?? 'a') ?? 0 },
      )
      return { nodes, everywhere, world: { hosts, leader, rule, times: known, machines } }
    })

const even = fc.constant('even' as const)
const any = fc.constantFrom('auto' as const, 'even', 'together')

describe('the planner of leadership transfers', () => {
  it('leader balancing converges in any order of nodes, to counts within one if every node hosts every shard', async () => {
    await fc.assert(
      fc.property(
        worldsWith(even),
        fc.iterator(fc.nat(8), { minLength: Infinity }),
        ({ nodes, everywhere, world }, order) => {
          let squares = Infinity
          let still = 0
          for (const pick of order) {
            const self = pick % nodes
            const move = act(world, nodes, self)
            execute(world, move)
            const now = Array.from({ length: nodes }, (_, node) => count(world, node) ** 2).reduce(
              (a, b) => a + b,
              0,
            )
            // Every transfer makes the sum smaller, so that there is no way back, and an end.
            expect(now).toBeLessThanOrEqual(squares)
            expect(move === null || now < squares).toBe(true)
            squares = now
            still = move === null ? still + 1 : 0
            if (still > 0 && isStill(world, nodes)) break
          }
          const counts = Array.from({ length: nodes }, (_, node) => count(world, node))
          expect(!everywhere || Math.max(...counts) - Math.min(...counts) <= 1).toBe(true)
        },
      ),
      { numRuns: runsOf(200) },
    )
  })

  it('leader balancing settles even if several nodes act at once on outdated counts', async () => {
    await fc.assert(
      fc.property(
        worldsWith(any),
        fc.iterator(fc.nat(511), { minLength: Infinity }),
        ({ nodes, world }, sets) => {
          let rounds = 0
          for (const set of sets) {
            const moves = Array.from({ length: nodes }, (_, node) =>
              // Each node takes part in some rounds only, as the pause between its checks is random.
              ((set >> node) & 1) === 1 ? act(world, nodes, node) : null,
            )
            for (const move of moves) execute(world, move)
            rounds += 1
            if (isStill(world, nodes)) break
            expect(rounds).toBeLessThan(2_000)
          }
        },
      ),
      { numRuns: runsOf(200) },
    )
  })

  /** Where eight shards of three nodes, each with all of them, are led in the end. */
  const endOf = (world: Partial<World>): string => {
    const whole: World = {
      hosts: Array.from({ length: 8 }, () => [0, 1, 2]),
      rule: 'auto',
      times: [IDLE, IDLE, IDLE],
      machines: ['a', 'b', 'c'],
      ...world,
      leader: [...(world.leader ?? [0, 0, 0, 1, 1, 1, 2, 2])],
    }
    for (let turn = 0; turn < 100; turn += 1) {
      const move = act(whole, 3, turn % 3)
      execute(whole, move)
    }
    expect(isStill(whole, 3)).toBe(true)
    return [0, 1, 2].map((node) => count(whole, node)).join(' ')
  }

  it('leaders gather on one node while it has spare time, and spread from a busy node to idle nodes', () => {
    const leader = [0, 0, 0, 0, 0, 0, 0, 0]
    expect(endOf({})).toBe('0 8 0')
    expect(endOf({ leader, times: [BUSY, IDLE, IDLE] }), 'a node without time').toBe('1 0 7')
    expect(endOf({ leader, times: [BUSY, BUSY, IDLE] }), 'one of the others has none').toBe('4 0 4')
    expect(endOf({ leader, times: [BUSY, BUSY, BUSY] }), 'nobody has any').toBe('8 0 0')
    expect(endOf({ times: [BUSY, BUSY, BUSY] }), 'nobody could lead for two').toBe('3 3 2')
  })

  it('leaders gather on one node if the nodes compete for the CPUs of one machine', () => {
    const times = [CROWDED, CROWDED, CROWDED]
    expect(endOf({ times, machines: ['a', 'a', 'a'] })).toBe('0 8 0')
    expect(endOf({ times }), 'three machines').toBe('3 3 2')
  })

  it("leader balancing follows the operator's rule, but spreads evenly if a node does not report its utilization", () => {
    expect(endOf({ rule: 'even', leader: [0, 0, 0, 0, 0, 0, 0, 0] })).toBe('3 3 2')
    expect(endOf({ rule: 'together', times: [BUSY, BUSY, BUSY] })).toBe('0 8 0')
    for (const rule of ['auto', 'together'] as const)
      expect(endOf({ rule, times: [IDLE, null, IDLE], leader: [0, 0, 0, 0, 0, 0, 0, 0] })).toBe('3 3 2')
  })

  it('a newly elected leader is not transferred unless its node is busy', () => {
    const world = { hosts: [[0, 1]], leader: [0], rule: 'auto', machines: [] } as const
    const young = (times: readonly NodeUtilization[], leads: number): LeaderView => {
      const view = viewOf({ ...world, leader: [0], times }, 2, 0)
      const others = new Map([['n1', { leads, time: timeOf(times[1], leads), host: 'n1' }]])
      return {
        ...view,
        own: { ...view.own, leads: 3, time: timeOf(times[0], 3) },
        others,
        shards: () => [...view.shards()].map((shard) => ({ ...shard, isSettled: false })),
      }
    }
    expect(planTransfer(young([IDLE, IDLE], 5))).toBe(null)
    expect(planTransfer(young([BUSY, IDLE], 0))).toEqual({ groups: [0], to: 'n1' })
  })

  it('leadership goes only to successors with a known leader count, and a drained node transfers even to a busier node', () => {
    const own = { leads: 5, time: null, host: 'n0' }
    const others = (counts: Readonly<Record<string, number>>): Map<string, NodeLoad> =>
      new Map(Object.entries(counts).map(([node, leads]) => [node, { leads, time: null, host: node }]))
    const shards = [
      { group: 1, isSettled: true, successors: ['n1'] },
      { group: 2, isSettled: true, successors: [] },
    ]
    const view = {
      self: 'n0',
      own,
      rule: 'even',
      isDrained: false,
      isPreferred: null,
      returning: () => [],
      wasAnyBusy: false,
      wasCpuSaturated: false,
      workOf: () => 1,
      maxTransfersTo: () => 1,
      shards: () => shards,
    } as const
    expect(planTransfer({ ...view, others: others({ n2: 0 }) })).toBe(null)
    expect(planTransfer({ ...view, others: others({ n1: 4 }) })).toBe(null)
    expect(planTransfer({ ...view, others: others({ n1: 3, n2: 0 }) })).toMatchObject({
      groups: [1],
      to: 'n1',
    })
    expect(planTransfer({ ...view, others: others({ n1: 9 }), isDrained: true })).toMatchObject({
      groups: [1],
      to: 'n1',
    })
  })
})
