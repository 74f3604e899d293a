// With a preference, leaders end on preferred nodes wherever one can lead, never leave them, and never go to a node that cannot lead.
import { leaderPolicies } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { type LeaderView, type NodeLoad, planTransfer, type PlannedTransfer } from '../src/index.ts'

const anyNode = fc.record({
  isPreferred: fc.boolean(),
  /** A `silent` node reports no load. An `unfit` node reports its load, but is no successor. */
  state: fc.constantFrom('up', 'up', 'up', 'up', 'drained', 'silent', 'unfit'),
  time: fc.option(fc.record({ busyPercent: fc.nat(100), freeCpuPercent: fc.constant(100) }), { freq: 30 }),
})

const anyWorld = fc.array(anyNode, { minLength: 2, maxLength: 6 }).chain((nodes) =>
  fc.record({
    nodes: fc.constant(nodes),
    rule: fc.constantFrom(...leaderPolicies),
    /** The voters of each shard. The first one leads at the start. */
    voters: fc.array(fc.shuffledSubarray([...nodes.keys()], { minLength: 1 }), {
      minLength: 1,
      maxLength: 70,
      size: 'max',
    }),
  }),
)

type World = typeof anyWorld extends fc.Arbitrary<infer Drawn> ? Drawn : never

class Cluster {
  readonly leaders: number[]
  readonly #world: World

  constructor(world: World) {
    this.#world = world
    this.leaders = world.voters.map(([first = 0]) => first)
  }

  readonly isPreferred = (node: number | string): boolean => this.#world.nodes[Number(node)]?.isPreferred
  readonly stateOf = (node: number): string | undefined => this.#world.nodes[node]?.state
  readonly leads = (node: number): number => this.leaders.filter((leader) => leader === node).length

  /** A silent node plans nothing. An unfit node does, because only its peers may regard it as unfit. */
  plan(self: number): PlannedTransfer | null {
    return this.stateOf(self) === 'silent' ? null : planTransfer(this.viewOf(self))
  }

  viewOf(self: number): LeaderView {
    const { nodes, rule, voters } = this.#world
    const loadOf = (node: number): NodeLoad => ({
      leads: this.leads(node),
      time: nodes[node]?.time ?? null,
      host: `${node}`,
    })
    const reporting = [...nodes.keys()].filter(
      (node) => node !== self && ['up', 'unfit'].includes(this.stateOf(node) ?? ''),
    )
    const shards = voters.flatMap((of, group) => {
      const successors = of.filter(
        (node) => node !== self && ['up', 'silent'].includes(this.stateOf(node) ?? ''),
      )
      return this.leaders[group] === self
        ? [{ group, isSettled: true, successors: successors.map(String) }]
        : []
    })
    return {
      self: `${self}`,
      own: loadOf(self),
      others: new Map(reporting.map((node) => [`${node}`, loadOf(node)])),
      rule,
      isDrained: this.stateOf(self) === 'drained',
      isPreferred: this.isPreferred,
      wasAnyBusy: false,
      wasCpuSaturated: false,
      workOf: () => 1,
      maxTransfersTo: () => Infinity,
      shards: () => shards,
      returning: () => shards,
    }
  }

  /** Lets the nodes of each set act at once, on the same counts, until no node plans a transfer. */
  settle(sets: Iterable<number>, onMove: (group: number, from: number, to: number) => void = () => {}): void {
    const nodes = [...this.#world.nodes.keys()]
    let rounds = 0
    for (const set of sets) {
      const planned = nodes.map((node) => this.plan(node))
      if (planned.every((transfer) => transfer === null)) return
      for (const [from, transfer] of planned.entries())
        if (transfer !== null && ((set >> from) & 1) === 1)
          for (const group of transfer.groups) {
            onMove(group, from, Number(transfer.to))
            this.leaders[group] = Number(transfer.to)
          }
      rounds += 1
      if (rounds > 5_000) throw new Error('the leaders do not settle')
    }
  }
}

const anyOrder = fc.noBias(fc.iterator(fc.noBias(fc.nat(63)), { minLength: Infinity }))

it('leaders settle on a preferred node wherever one can lead, in any order of nodes and under any policy', async () => {
  await fc.assert(
    fc.property(anyWorld, anyOrder, (world, order) => {
      const cluster = new Cluster(world)
      cluster.settle(order)
      const misplaced = cluster.leaders.filter(
        (leader, group) =>
          cluster.stateOf(leader) !== 'silent' &&
          (!cluster.isPreferred(leader) || cluster.stateOf(leader) === 'drained') &&
          world.voters[group]?.some((node) => cluster.isPreferred(node) && cluster.stateOf(node) === 'up'),
      )
      expect(misplaced).toEqual([])
    }),
    { numRuns: runsOf(150) },
  )
})

it('a leader goes only to a voter that can lead, and leaves the preferred nodes only if none of them can lead', async () => {
  await fc.assert(
    fc.property(anyWorld, anyOrder, (world, order) => {
      const cluster = new Cluster(world)
      const canLead = (node: number): boolean => cluster.stateOf(node) === 'up'
      cluster.settle(order, (group, from, to) => {
        const voters = world.voters[group] ?? []
        if (!voters.includes(to) || !canLead(to)) throw new Error(`node ${to} cannot lead shard ${group}`)
        const couldStay =
          cluster.stateOf(from) !== 'drained' ||
          voters.some((node) => cluster.isPreferred(node) && canLead(node))
        if (cluster.isPreferred(from) && !cluster.isPreferred(to) && couldStay)
          throw new Error(`shard ${group} leaves the preferred node ${from} for node ${to}`)
      })
      expect(cluster.leaders).toHaveLength(world.voters.length)
    }),
    { numRuns: runsOf(150) },
  )
})

/** Returns the leader counts and the number of transfers, after node 0 has led eight shards that all four nodes host. */
function endOf(
  rule: World['rule'],
  preferred: readonly number[],
  busy: readonly number[] = [],
): [string, number] {
  const all = [0, 1, 2, 3]
  const nodes = all.map((node) => ({
    isPreferred: preferred.includes(node),
    state: 'up' as const,
    time: { busyPercent: busy.includes(node) ? 90 : 2, freeCpuPercent: 100 as const },
  }))
  const cluster = new Cluster({ nodes, rule, voters: Array.from({ length: 8 }, () => all) })
  let moves = 0
  cluster.settle(
    Array.from({ length: 100 }, () => 15),
    () => (moves += 1),
  )
  return [all.map(cluster.leads).join(' '), moves]
}

it('the policy applies among the preferred nodes, and each leader gets there with one transfer', () => {
  expect(endOf('together', [1, 2])).toEqual(['0 0 8 0', 8])
  expect(endOf('auto', [1, 2])).toEqual(['0 0 8 0', 8])
  expect(endOf('even', [1, 2])).toEqual(['0 4 4 0', 8])
  expect(endOf('auto', [1, 2], [1, 2])).toEqual(['0 4 4 0', 8])
})

it('a busy preferred node keeps its leaders, and without a preferred node the others balance as usual', () => {
  expect(endOf('auto', [0], [0])).toEqual(['8 0 0 0', 0])
  expect(endOf('even', [])).toEqual(['2 2 2 2', 6])
})
