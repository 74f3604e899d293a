// When a node that rests has its garbage collected.
import { expect, it } from 'vitest'
import { IdleGc } from '../../src/lifecycle/idle-gc.ts'

const MIB = 2 ** 20

it('IdleGc collects garbage once after each period of load, when checkpoints are done and writes are few', () => {
  const seen = { now: 0, bytesWritten: 0, collected: 0 }
  const memory = { bytes: 0 }
  const afterLoad = new IdleGc({
    processMemory: { collect: () => (seen.collected += 1) },
    now: () => seen.now,
    journal: seen,
    memory,
  })
  const wait = (ms: number, bytesPerTick: number): void => {
    for (const end = seen.now + ms; seen.now < end; seen.now += 100) {
      seen.bytesWritten += bytesPerTick
      afterLoad.tick()
    }
  }
  wait(60_000, 4_096)
  expect(seen.collected).toBe(0)
  wait(10_000, MIB)
  expect(seen.collected).toBe(0)
  memory.bytes = 30 * MIB
  wait(10_000, 0)
  expect(seen.collected).toBe(0)
  memory.bytes = 0
  wait(4_000, 4_096)
  expect(seen.collected).toBe(0)
  wait(600_000, 4_096)
  expect(seen.collected).toBe(1)
  wait(10_000, MIB)
  wait(10_000, 0)
  expect(seen.collected).toBe(2)
})
