import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { CacheQuotas, type MachineMemory } from '../../../src/replication/group/cache-quotas.ts'
import { memorySizes } from '../../../src/replication/group/memory-sizes.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

const idle = (): MachineMemory => ({ machineBytes: 24 * GIB, availableBytes: 23 * GIB })
const demandsOf = (sizes: readonly number[]) =>
  sizes.map((entryBytes, group) => ({ group, entryBytes, cachedBytes: 0 }))

function quotasOf(quotas: CacheQuotas, sizes: readonly number[]): number[] {
  quotas.divide(demandsOf(sizes), idle)
  return sizes.map((_, group) => quotas.of(group))
}

it('empty shards share the memory evenly, however many the node hosts', () => {
  const quotas = new CacheQuotas(memorySizes(16 * GIB, GIB))
  expect(quotasOf(quotas, [0, 0, 0, 0])).toEqual([GIB / 4, GIB / 4, GIB / 4, GIB / 4])
  expect(quotasOf(quotas, [0, 0])).toEqual([GIB / 2, GIB / 2])
})

it('the quotas add up to the memory, and a shard lacks memory only if no other shard has more', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(GIB), { minLength: 1, maxLength: 8 }), (sizes) => {
      const shares = quotasOf(new CacheQuotas(memorySizes(16 * GIB, GIB)), sizes)
      const total = shares.reduce((sum, share) => sum + share, 0)
      expect(total).toBeLessThanOrEqual(GIB)
      expect(total).toBeGreaterThanOrEqual(GIB - sizes.length)
      const lacking = shares.filter((share, at) => share < 1.3 * (sizes[at] ?? 0))
      expect(Math.min(...lacking)).toBeGreaterThanOrEqual(Math.max(...shares) - 1)
    }),
  )
})

it('an embedded node keeps 64 MiB for each shard, and a node that grows takes what its shards need', () => {
  expect(quotasOf(new CacheQuotas(memorySizes(23 * GIB)), [GIB, 0])).toEqual([64 * MIB, 64 * MIB])
  expect(quotasOf(new CacheQuotas(memorySizes(23 * GIB, 'auto')), [GIB, 0])[0]).toBeGreaterThan(1.3 * GIB)
})

it('a node that grows keeps within the limit of its container, however much the machine has', () => {
  const sizes = memorySizes(2 * GIB, 'auto')
  expect(quotasOf(new CacheQuotas(sizes), [9 * GIB])).toEqual([sizes.entryBytesMax])
})

/** Nodes on a machine of 24 GiB, each of which has 20 GiB of entries and fills any quota before the next division. */
class Machine {
  otherBytes = GIB
  readonly cached: number[]
  readonly #nodes: CacheQuotas[]

  constructor(nodes: number) {
    this.#nodes = Array.from({ length: nodes }, () => new CacheQuotas(memorySizes(23 * GIB, 'auto')))
    this.cached = this.#nodes.map(() => 0)
  }

  get availableBytes(): number {
    return 24 * GIB - this.otherBytes - this.cached.reduce((sum, bytes) => sum + bytes, 0)
  }

  /** Returns the least memory that was available meanwhile. All nodes look at the same moment. */
  run(divisions: number): number {
    let least = Infinity
    for (let round = 0; round < divisions; round++) {
      const seen = { machineBytes: 24 * GIB, availableBytes: this.availableBytes }
      for (const [at, node] of this.#nodes.entries()) {
        node.divide([{ group: 1, entryBytes: 20 * GIB, cachedBytes: this.cached[at] ?? 0 }], () => seen)
        this.cached[at] = 0.9 * node.of(1)
      }
      least = Math.min(least, this.availableBytes)
    }
    return least
  }
}

it.each([1, 5])(
  '%i nodes grow until about a third of the machine is available, and then keep their size',
  (nodes) => {
    const machine = new Machine(nodes)
    expect(machine.run(200)).toBeGreaterThan(6 * GIB)
    expect(machine.availableBytes).toBeLessThan(15 * GIB)
    const before = [...machine.cached]
    machine.run(200)
    expect(machine.cached).toEqual(before)
  },
)

it('nodes give memory back when another program takes it, until a quarter of the machine is available', () => {
  const machine = new Machine(5)
  machine.run(200)
  machine.otherBytes = 9 * GIB
  machine.run(20)
  expect(machine.availableBytes).toBeGreaterThanOrEqual(6 * GIB)
  expect(machine.availableBytes).toBeLessThan(8 * GIB)
})
