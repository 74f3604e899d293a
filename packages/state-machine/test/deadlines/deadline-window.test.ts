import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { runsOf } from '../../../../scripts/property-runs.ts'
import { BLOCK_LENGTH_MAX, DeadlineWindow, totalWeight } from '../../src/deadlines/deadline-window.ts'

const KEYS = 8 * BLOCK_LENGTH_MAX
const textOf = (id: number) => String(id % KEYS).padStart(4, '0') + (id % 64 === 0 ? 'x'.repeat(1500) : '')

/** A step changes a whole range of keys, so that blocks split, merge and vanish. */
const step = fc.record({
  type: fc.constantFrom('insert', 'insert', 'insert', 'remove', 'remove', 'truncate'),
  first: fc.nat(KEYS),
  count: fc.noBias(fc.nat(KEYS)),
  stride: fc.constantFrom(1, 2, 37, KEYS - 1),
})

test('a window equals a sorted array after any insertions, removals and truncations', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 4 }), (steps) => {
      const window = new DeadlineWindow()
      const model = new Set<string>()
      for (const { type, first, count, stride } of steps) {
        const texts = Array.from({ length: count }, (_, at) => textOf(first + at * stride))
        if (type === 'remove') for (const text of texts) assert.equal(window.remove(text), model.delete(text))
        else if (type === 'insert')
          for (const text of texts) {
            if (!model.has(text)) window.insert(text)
            model.add(text)
          }
        else {
          const dropped = [...model].toSorted()
          for (let kept = 0; kept < count && dropped.length > 0;) kept += totalWeight(dropped.splice(0, 1))
          assert.deepEqual(window.truncate(count), dropped)
          for (const text of dropped) model.delete(text)
        }
        const sorted = [...model].toSorted()
        const indexed = Array.from({ length: window.length + 1 }, (_, at) => window.at(at))
        assert.deepEqual(indexed, [...sorted, undefined])
        assert.deepEqual(window.toArray(), sorted)
        assert.equal(window.weight, totalWeight(sorted))
        const lengths = window.blockLengths()
        for (const [at, length] of lengths.entries()) {
          assert.ok(length > 0 && length <= BLOCK_LENGTH_MAX)
          if (at > 0) assert.ok(lengths[at - 1] + length > BLOCK_LENGTH_MAX / 2)
        }
      }
    }),
    { numRuns: runsOf(100) },
  )
})
