import { Semaphore } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BATCH_KEYS_MAX, LookupBatcher } from '../../../src/state/leveldb/lookup-batcher.ts'

const DAMAGED = 13

/** A store in which each key is its own value, except for one damaged key. */
function batcherWith(inFlightMax: number) {
  const reads: number[] = []
  const batcher = new LookupBatcher(new Semaphore(inFlightMax), async (keys) => {
    reads.push(keys.length)
    await Promise.resolve()
    if (keys.some(([key]) => key === DAMAGED)) throw new Error('damaged')
    return [...keys]
  })
  return { reads, getMany: (keys: number[]) => batcher.getMany(keys.map((key) => Uint8Array.of(key))) }
}

test('each look-up gets its own rows, and fails only if one of its own keys is damaged', async () => {
  const lookups = fc.array(fc.array(fc.nat(200), { minLength: 1, maxLength: 90, size: 'medium' }), {
    size: 'medium',
  })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 4 }), lookups, async (inFlightMax, all) => {
      const { getMany } = batcherWith(inFlightMax)
      const results = await Promise.all(
        all.map((keys) =>
          getMany(keys).then(
            (rows) => rows.map((row) => row?.[0]),
            () => 'failed',
          ),
        ),
      )
      expect(results).toEqual(all.map((keys) => (keys.includes(DAMAGED) ? 'failed' : keys)))
    }),
    { numRuns: 50 },
  )
})

test('a look-up starts at once while a thread is free, and those that wait share reads of a bounded size', async () => {
  const { reads, getMany } = batcherWith(2)
  const all = Array.from({ length: 2 + BATCH_KEYS_MAX + 5 }, () => getMany([1]))
  expect(reads).toEqual([1, 1])
  await Promise.all(all)
  expect(reads).toEqual([1, 1, BATCH_KEYS_MAX, 5])
})
