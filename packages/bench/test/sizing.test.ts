// The formulas of `--sizing`, on measurements whose law is known.
import { expect, it } from 'vitest'
import type { Point } from '../src/arguments.ts'
import { parseBenchOptions } from '../src/index.ts'
import { sizingMetrics, type SizingResult } from '../src/sizing/metrics.ts'
import { fit } from '../src/sizing/fit.ts'
import { formulaTable } from '../src/sizing/tables.ts'

const { sizingPoints, sizingChecks } = parseBenchOptions(['--sizing'])

/** A write takes 200 bytes and three times its value; all other figures are 7. */
const measured = (point: Point, factor = 1): SizingResult =>
  ({
    ...Object.fromEntries(Object.keys(sizingMetrics).map((name) => [name, 7])),
    ...point,
    writeBytes: factor * (200 + 3 * point.valueBytes),
  }) as SizingResult

it('the sizing fit finds the formula of the default points, and reports the error at check points it did not fit', () => {
  const table = formulaTable(
    sizingPoints.map((point) => measured(point)),
    sizingChecks.map((point) => measured(point, 2)),
  )
  expect(table).toMatch(/^network per write, bytes +200 \+ 3000 V +0 % +3,200 +6,400 +-50 %$/m)
  expect(table).toMatch(/^idle memory, MB +7 +0 % +7 +7 +0 %$/m)
})

it('the sizing fit gives no term a negative factor, and ignores a measurement of zero', () => {
  const [constant, slope] = fit(
    [1, 2, 3].map((term) => [1, term]),
    [11, 10, 0],
  )
  expect(slope).toBe(0)
  expect(constant).toBeCloseTo(10.45, 1)
})

it.each([
  ['1000x100', 'such as 1000000x100x8'],
  ['1000x100x0', 'an integer of at least 1'],
])('--sizing-points refuses the point %s', (point, why) => {
  expect(() => parseBenchOptions(['--sizing', '--sizing-points', point])).toThrow(why)
})
