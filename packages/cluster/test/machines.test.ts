// Copies are spread over machines that only addresses tell: two are never on one where that can be, and nothing is held up for it.
import type { ClusterPlan, DirId, Labels, MapNode } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { placeReplicas } from '../src/index.ts'
import { selectBootstrapNodes, machinesOf } from '../src/machines.ts'
import { dirId, hostsOf, mapOf, shardsOf, upTo, PlacementWorld } from './placement-world.ts'

const SHARDS = 8

/** A cluster as it is founded, with node 1 on the first of these machines, and so on. */
const founded = (machines: readonly number[], plan: Partial<ClusterPlan> = {}): PlacementWorld => {
  const placed = placeReplicas(upTo(SHARDS), machines.length, plan.copies ?? 3)
  const shards = placed.map((hosts) => hosts.map((at) => at + 1))
  return new PlacementWorld(mapOf(machines.length, shards, [1, 2, 3]), plan).standOn(machines)
}

/** Most copies of each shard on one machine. */
const maxCopiesPerMachine = ({ map }: PlacementWorld, machines: readonly number[]): number[] =>
  shardsOf(map).map((group) => {
    const counts = new Map<number | undefined, number>()
    for (const node of hostsOf(group)) {
      const machine = machines[map.nodes.findIndex((one) => one.dirId === node)]
      counts.set(machine, (counts.get(machine) ?? 0) + 1)
    }
    return Math.max(...counts.values())
  })

/** Counts the copies that are on the same machine as an earlier copy of their shard. */
const surplusCopies = ({ map }: PlacementWorld, machines: readonly number[]): number =>
  shardsOf(map).reduce((sum, group) => {
    const used = hostsOf(group).map((node) => machines[map.nodes.findIndex((one) => one.dirId === node)])
    return sum + used.length - new Set(used).size
  }, 0)

describe('two nodes on each of three machines', () => {
  const machines = [1, 1, 2, 2, 3, 3]

  it('with two nodes on each of three machines, each shard is on all three machines and the load is even', () => {
    const world = founded(machines)
    expect(Math.max(...maxCopiesPerMachine(world, machines))).toBeGreaterThan(1)
    world.settle()
    expect(maxCopiesPerMachine(world, machines)).toEqual(Array(SHARDS).fill(1))
    expect(world.loads(upTo(6))).toEqual(Array(6).fill(4))
  })

  it('each shard keeps three copies when one of three machines with two nodes each is lost', () => {
    const world = founded(machines)
    world.settle()
    for (const at of [5, 6]) world.lost.add(dirId(at))
    world.settle()
    expect(shardsOf(world.map).map((group) => hostsOf(group).length)).toEqual(Array(SHARDS).fill(3))
  })
})

it('a machine with half of all nodes holds only one copy of each shard', () => {
  const machines = [1, 2, 3, 3]
  const world = founded(machines)
  world.settle()
  expect(maxCopiesPerMachine(world, machines)).toEqual(Array(SHARDS).fill(1))
})

it('copies share no machine if there are enough machines, and spreading them after an upgrade takes few moves', async () => {
  const any = fc.array(fc.nat(6), { minLength: 5, maxLength: 10 })
  await fc.assert(
    fc.property(any, fc.constantFrom(3 as const, 5 as const), (machines, copies) => {
      const world = founded(machines, { copies })
      const surplus = surplusCopies(world, machines)
      const { moves } = world.settle()
      // Each surplus copy moves, and another may move in exchange. Two more moves even out the loads, which can differ from the start.
      expect(moves.length).toBeLessThanOrEqual(2 * surplus + 2)
      expect(moves.filter(({ why }) => surplus === 0 && why !== 'balance')).toEqual([])
      expect(Math.max(...maxCopiesPerMachine(world, machines)) === 1).toBe(new Set(machines).size >= copies)
    }),
    {
      numRuns: 50,
      examples: [
        [[0, 1, 2, 3, 1, 3, 0], 3],
        [[5, 2, 5, 2, 0, 3, 4, 5], 5],
      ],
    },
  )
})

it.each([
  ['the first node of each machine', 'a:1 a:2 b:1 b:2 c:1 C:2', 'a:1 b:1 c:1'],
  ['all nodes if there are fewer machines than copies', 'a:1 a:2 b:1 b:2', 'a:1 a:2 b:1 b:2'],
  [
    'all nodes if they are on loopback addresses',
    'localhost:1 localhost:2 [::1]:3 [::1]:4',
    'localhost:1 localhost:2 [::1]:3 [::1]:4',
  ],
])('a cluster is bootstrapped by %s', (_, listed, founders) => {
  const nodes = listed.split(' ').map((address) => ({ address }))
  expect(selectBootstrapNodes(nodes, 3).map(({ address }) => address)).toEqual(founders.split(' '))
})

it('machines that are inferred from addresses do not block repairs, drains or ordered moves', () => {
  const machines = [1, 2, 3, 3]
  const drained = founded(machines, { drained: [dirId(1)] })
  drained.settle()
  expect(drained.loads([1])).toEqual([0])
  const ordered = founded(machines)
  ordered.plan = { ...ordered.plan, moves: [{ group: 1, nodes: [2, 3, 4].map(dirId) }] }
  expect(ordered.settle(false).moves).toMatchObject([{ group: 1, why: 'ordered' }])
  const lost = founded(machines)
  lost.lost.add(dirId(2))
  lost.settle()
  expect(lost.loads([1, 2, 3, 4])).toEqual([8, 0, 8, 8])
})

describe('the machine of a node', () => {
  const machines = (...given: readonly (readonly [address: string, host?: string])[]): (string | null)[] => {
    const nodes = given.map(([peerAddress], at): MapNode => {
      const name = `n${at}`
      return { dirId: name, name, peerAddress, clientAddress: 'one.example:7400' }
    })
    const labels: Record<DirId, Labels> = {}
    for (const [at, [, host]] of given.entries()) if (host !== undefined) labels[`n${at}`] = { host }
    return [...machinesOf(nodes, labels).values()]
  }

  it('the machine of a node is the host of its peer address', () => {
    expect(machines(['10.0.0.1:7500'], ['10.0.0.1:7501'], ['db1.example:7500'])).toEqual([
      '10.0.0.1',
      '10.0.0.1',
      'db1.example',
    ])
  })

  it.each([
    ['letter case and a trailing dot', 'DB1.example.:7500', 'db1.example:7501'],
    ['mapping IPv4 into IPv6', '[::ffff:a00:1]:7500', '10.0.0.1:7501'],
    ['the letter case of an IPv6 address', '[fd00::1]:7500', '[FD00::1]:7501'],
  ])('two addresses name the same machine if they differ only in %s', (_, one, other) => {
    const [first, second] = machines([one], [other])
    expect(first).toBe(second)
    expect(first).not.toBe(null)
  })

  it.each([
    '127.0.0.1:7500',
    '127.1.2.3:7500',
    '[::1]:7500',
    '[::ffff:7f00:1]:7500',
    'localhost:7500',
    'n1.localhost:7500',
    '0.0.0.0:7500',
    '[::]:7500',
    ':7500',
  ])('the address %s does not identify a machine', (address) => {
    expect(machines([address], [address])).toEqual([null, null])
  })

  it('a host label names the machine, also for unlabelled nodes at the same address', () => {
    expect(machines(['10.0.0.1:7500', 'h1'], ['10.0.0.1:7501'], ['10.0.0.2:7500', 'h1'])).toEqual([
      'h1',
      'h1',
      'h1',
    ])
  })

  it('the machine of an unlabelled node is unknown if labels put several machines at its address', () => {
    expect(machines(['lb.example:7500', 'h1'], ['lb.example:7501', 'h2'], ['lb.example:7502'])).toEqual([
      'h1',
      'h2',
      null,
    ])
  })
})
