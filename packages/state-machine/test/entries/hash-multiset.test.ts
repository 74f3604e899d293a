import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { HashMultiset } from '../../src/entries/hash-multiset.ts'

/** Hashes of one table, whose probe sequences overlap and wrap around. */
const hashes = Array.from({ length: 40 }, (_, at) => ((at % 8) << 8) | (12 + (at >> 3)))

test('a multiset has a hash until it has been removed as often as it was added', async () => {
  const step = fc.record({
    isAdd: fc.boolean(),
    hash: fc.constantFrom(...hashes, -1),
    times: fc.constantFrom(1, 1, 9),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
      const set = new HashMultiset()
      const counts = new Map<number, number>()
      for (const { isAdd, hash, times } of steps) {
        const before = counts.get(hash) ?? 0
        const after = isAdd ? before + times : Math.max(0, before - times)
        for (let count = before; count < after; count++) set.add(hash)
        for (let count = before; count > after; count--) set.remove(hash)
        counts.set(hash, after)
        expect(hashes.filter((one) => set.has(one) !== (counts.get(one) ?? 0) > 0)).toEqual([])
      }
      expect(set.size).toBe([...counts.values()].reduce((sum, count) => sum + count, 0))
    }),
    { numRuns: runsOf(100) },
  )
})

test('a multiset holds the hash 0, and refuses to remove a hash that it lacks', () => {
  const set = new HashMultiset()
  set.add(0)
  expect(set.has(0)).toBe(true)
  set.remove(0)
  expect(set.has(0)).toBe(false)
  expect(() => set.remove(0)).toThrow('not in the index')
})
