// The memory of this process, as the system reports it.
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { expect, test } from 'vitest'
import { createRealProcessMemory } from '../src/real/process-memory.ts'

test("usedBytes counts newly allocated memory, and a container limit is reported only below the machine's memory", () => {
  const memory = createRealProcessMemory()
  const before = memory.usedBytes()
  const held = new Uint8Array(200_000_000).fill(1)
  expect(memory.usedBytes() - before).toBeGreaterThan(150_000_000)
  expect(held.length).toBe(200_000_000)
  expect(memory.containerBytes ?? 1).toBeLessThan(memory.machineBytes)
})

test('collect runs a major garbage collection even if nothing is being allocated', async () => {
  const memory = createRealProcessMemory()
  let collections = 0
  const observer = new PerformanceObserver((list) => {
    // Node's types do not say which collection an entry is of.
    const kinds = (list.getEntries() as unknown as { detail: { kind: number } }[]).map(
      ({ detail }) => detail.kind,
    )
    collections += kinds.filter((kind) => kind === constants.NODE_PERFORMANCE_GC_MAJOR).length
  })
  observer.observe({ entryTypes: ['gc'] })
  const measure = (): number => {
    memory.collect()
    return collections
  }
  // The test runner causes one now and then, too.
  await expect.poll(measure, { timeout: 10_000 }).toBeGreaterThan(4)
  observer.disconnect()
})
