// The loads on a large cache, against a cache in a `Set`.
import { expect, it } from 'vitest'
import { Tally } from '../../../src/load/tally.ts'
import { everyKeyOnce, everyKeyScattered, type NextKey } from '../../../src/load/keys.ts'
import { skewedMix } from '../../../src/runs/full/loads.ts'

function allOf(nextKey: NextKey): string[] {
  const keys: string[] = []
  for (let key = nextKey(); key !== null; key = nextKey()) keys.push(key)
  return keys
}

it.each([1, 2, 1_000, 4_096])('a fill of %i keys writes each key once', (count) => {
  expect(allOf(everyKeyScattered(count)).toSorted()).toEqual(allOf(everyKeyOnce(count)))
})

it('the mix writes each key that it misses, and a tenth of its operations only write', async () => {
  const held = new Set<string>()
  const missed: string[] = []
  let writes = 0
  const read = async (key: string): Promise<boolean> => {
    if (!held.has(key)) missed.push(key)
    return held.has(key)
  }
  const write = async (key: string): Promise<void> => {
    held.add(key)
    writes += 1
  }
  const operation = skewedMix({ read }, write, 100)
  const tally = new Tally()
  for (let done = 0; done < 1_000; done += 1) tally.record(await operation(), 1)
  expect(missed.length).toBeGreaterThan(0)
  expect(missed).toEqual([...new Set(missed)])
  expect(tally.counts).toEqual({ hit: 900 - missed.length, miss: missed.length, write: 100, failed: 0 })
  expect(writes).toBe(100 + missed.length)
})

it('a failed operation counts towards the p99, but not towards the rate or the hit rate', () => {
  const tally = new Tally()
  tally.record('hit', 1)
  tally.record('miss', 1)
  tally.record('failed', 2_000)
  expect(tally).toMatchObject({ succeeded: 2, hitPercent: 50 })
  expect(tally.latencyMs(99)).toBeCloseTo(2_000, -1)
})
