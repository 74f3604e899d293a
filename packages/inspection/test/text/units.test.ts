import { expect, test } from 'vitest'
import { humanBytes } from '../../src/text/units.ts'

test('sizes have binary units, and an unknown size is shown as a dash', () => {
  expect(humanBytes(null)).toBe('–')
  expect([0, 900, 1536, 56_033_280, 3 * 2 ** 40, 5 * 2 ** 52].map(humanBytes)).toEqual([
    '0 B',
    '900 B',
    '1.5 KiB',
    '53 MiB',
    '3.0 TiB',
    '20480 TiB',
  ])
})
