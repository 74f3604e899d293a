import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { splitRange, type RowRange } from '../../../src/state/rows/split-range.ts'

const anyKey = fc.uint8Array({ minLength: 1, maxLength: 30 }).map((bytes) => Buffer.from(bytes))

const isIn = (key: Uint8Array, { from, to }: RowRange): boolean =>
  Buffer.compare(from, key) <= 0 && Buffer.compare(key, to) < 0

it('splitRange puts each row into exactly one part, and keeps the row limit however long a prefix the keys share', async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(anyKey, { selector: (key) => key.toString('hex'), maxLength: 50 }),
      fc.integer({ min: 1, max: 10 }),
      fc.constantFrom(0, 40, 1_000),
      async (ends, rowsMax, prefixBytes) => {
        const keys = ends.map((end) => Buffer.concat([Buffer.alloc(prefixBytes, 7), end, Buffer.of(1)]))
        const whole = { from: Buffer.of(0), to: Buffer.alloc(31, 0xff) }
        const rowsIn = (range: RowRange) => keys.filter((key) => isIn(key, range))
        const ranges = await splitRange(whole, rowsMax, async (from, to) => rowsIn({ from, to }).length)
        for (const key of rowsIn(whole)) expect(ranges.filter((part) => isIn(key, part))).toHaveLength(1)
        for (const part of ranges) expect(rowsIn(part).length).toBeLessThanOrEqual(rowsMax)
      },
    ),
    { numRuns: 20 },
  )
})

it('splitRange ends at a single row that exceeds the limit', async () => {
  const key = Buffer.from('key')
  const whole = { from: Buffer.of(0), to: Buffer.of(0xff) }
  const ranges = await splitRange(whole, 1, async (from, to) => (isIn(key, { from, to }) ? 2 : 0))
  expect(ranges.map((part) => isIn(key, part))).toEqual([true])
})
