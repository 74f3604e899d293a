// How the memory of a container is divided.
import type { ProcessMemory } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MemoryBudget } from '../../../src/replication/group/memory-budget.ts'
import { baseBytes, neededBytes } from '../../../src/replication/group/memory-sizes.ts'
import { memoryShortage, resolveMemorySizes } from '../../../src/lifecycle/memory-limit.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

const storage = { lowOnSpace: false, sizes: { dirtyBytesMax: 256 * MIB } } as Storage
const container = (bytes: number | null): ProcessMemory => ({
  containerBytes: bytes,
  machineBytes: 16 * GIB,
  isShared: true,
  usedBytes: () => 0,
  collect: () => {},
})

describe('the memory of a node', () => {
  it('a node uses the default memory sizes if memory is plentiful or its size is unknown', () => {
    for (const known of [
      container(3 * GIB),
      { ...container(3 * GIB), isShared: false },
      container(null),
      undefined,
    ]) {
      const sizes = resolveMemorySizes(known)
      expect(sizes).toMatchObject({ shardEntryBytesMax: 64 * MIB, grows: false, changedBytesMax: 256 * MIB })
      expect(sizes.entryBytesMax).toBeGreaterThan(8 * 64 * MIB)
    }
  })

  it('the memory sizes fit into every container that has the minimum that a node needs', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: baseBytes(true) + neededBytes(), max: 16 * GIB - 1 }),
        fc.option(fc.integer({ min: MIB, max: 64 * GIB }), { nil: undefined }),
        (available, requested) => {
          fc.pre(baseBytes(true) + neededBytes(requested) <= available)
          const { entryBytesMax, changedBytesMax } = resolveMemorySizes(container(available), requested)
          expect(320 * MIB + 1.35 * entryBytesMax + 5 * changedBytesMax).toBeLessThanOrEqual(available + 1)
          expect(entryBytesMax).toBeGreaterThan(0)
          expect(requested ?? entryBytesMax).toBe(entryBytesMax)
        },
      ),
    )
  })

  it('a node admits no writes while changed entries fill their share of the memory', () => {
    const memory = new MemoryBudget(storage, resolveMemorySizes(container(768 * MIB)))
    memory.setDirtyBytes(1, 40 * MIB)
    expect(memory.admission).toBe('open')
    memory.setDirtyBytes(2, 10 * MIB)
    expect(memory.admission).toBe('overloaded')
    memory.setDirtyBytes(1, 0)
    expect(memory.admission).toBe('open')
  })
})

it('arriving slots leave memory for the writes of clients, even in a small container', () => {
  for (const [bytes, mayStage] of [
    [64 * GIB, 60 * MIB],
    [768 * MIB, 20 * MIB],
  ] as const) {
    const memory = new MemoryBudget(storage, resolveMemorySizes(container(bytes)))
    memory.setDirtyBytes(1, mayStage)
    expect(memory.mayStage).toBe(true)
    memory.setDirtyBytes(1, mayStage + 6 * MIB)
    expect([memory.mayStage, memory.admission]).toEqual([false, 'open'])
  }
})

describe('a container that is too small', () => {
  it('a memory size for entries that does not fit the container or machine is refused, with both sizes in the message', () => {
    expect(() => resolveMemorySizes(container(GIB), GIB)).toThrow(
      'keeping 1024 MiB of entries in memory needs 1823 MiB in total, but the container has 1024 MiB',
    )
    expect(() => resolveMemorySizes(container(null), 16 * GIB)).toThrow('but this machine has 16384 MiB')
    expect(resolveMemorySizes(container(2 * GIB), GIB).entryBytesMax).toBe(GIB)
    expect(resolveMemorySizes(undefined, GIB).entryBytesMax).toBe(GIB)
    for (const wrong of [0, -1, 1.5, Number.NaN])
      expect(() => resolveMemorySizes(undefined, wrong)).toThrow(RangeError)
  })

  it('a node warns with memory_short if its container is smaller than the minimum', () => {
    expect(memoryShortage(container(128 * MIB))).toEqual({
      code: 'memory_short',
      limitBytes: 128 * MIB,
      neededBytes: baseBytes(true) + neededBytes(),
    })
    expect(memoryShortage(container(512 * MIB))).toBeNull()
    expect(memoryShortage({ ...container(512 * MIB), isShared: false })).toMatchObject({
      code: 'memory_short',
    })
    expect(memoryShortage(container(null))).toBeNull()
    expect(memoryShortage(undefined)).toBeNull()
  })
})
