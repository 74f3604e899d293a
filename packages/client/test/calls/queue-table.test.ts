// The table of queues behaves like a Map, also while it grows and after it has shrunk.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { QueueTable } from '../../src/calls/queue-table.ts'

interface Entry {
  readonly id: number
  nextInBucket: Entry | null
}

test('the table finds exactly the entries that were added and not deleted', async () => {
  // Multiples of a power of two share buckets, and the ids of tags are negative.
  const ranges = fc.record({
    step: fc.constantFrom(1, -1, 16, 1_024),
    length: fc.constantFrom(1, 7, 1_500, 20_000),
  })
  await fc.assert(
    fc.property(
      fc.array(
        ranges.filter(({ step, length }) => step * length < 2e6),
        { maxLength: 5 },
      ),
      (series) => {
        const table = new QueueTable<Entry>()
        const map = new Map<number, Entry>()
        let wrong = 0
        for (const { step, length } of series)
          for (let id = step; id !== step * (length + 1); id += step) {
            const entry = map.get(id) ?? null
            if (table.get(id) !== entry) wrong += 1
            if (entry === null) map.set(id, table.add({ id, nextInBucket: null }))
            else if (map.delete(id)) table.delete(entry)
          }
        const left = new Set(table.entries()).symmetricDifference(new Set(map.values()))
        expect([wrong, left.size, table.size]).toEqual([0, 0, map.size])
      },
    ),
    { numRuns: 30 },
  )
})
