import fc from 'fast-check'
import { expect, it } from 'vitest'
import { splitRange, type RowRange } from '../../src/state/split-range.ts'

const anyKey = fc.uint8Array({ minLength: 1, maxLength: 30 }).map((bytes) => Buffer.from(bytes))

const isIn = (key: Uint8Array, { from, to }: RowRange): boolean =>
  Buffer.compare(from, key) <= 0 && Buffer.compare(key, to) < 0

it('splitRange puts each row into exactly one part, and exceeds the row limit only for keys with a long common prefix', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(anyKey, { selector: (key) => key.toString('hex'), maxLength: 50 }),
      fc.integer({ min: 1, max: 10 }),
      async (keys, rowsMax) => {
        const whole = { from: Buffer.of(0), to: Buffer.alloc(31, 0xff) }
        const rowsIn = (range: RowRange) => keys.filter((key) => isIn(key, range))
        const ranges = await splitRange(whole, rowsMax, async (from, to) => rowsIn({ from, to }).length)
        for (const key of rowsIn(whole)) expect(ranges.filter((part) => isIn(key, part))).toHaveLength(1)
        for (const part of ranges) {
          const rows = rowsIn(part)
          const beginnings = new Set(rows.map((key) => key.toString('hex').padEnd(48, '0').slice(0, 48)))
          expect(rows.length <= rowsMax || beginnings.size === 1).toBe(true)
        }
      },
    ),
  )
})
