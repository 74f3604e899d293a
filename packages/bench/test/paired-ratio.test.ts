import { expect, it } from 'vitest'
import { pairedRatio } from '../src/runs/watch/paired-ratio.ts'

it('machine drift that affects both sides of a pair changes neither the ratio nor its interval', () => {
  const { mean, min, max } = pairedRatio([100, 400, 3_000].map((rate) => [0.9 * rate, rate]))
  for (const figure of [mean, min, max]) expect(figure).toBeCloseTo(0.9)
})

it('symmetric noise leaves the paired ratio at 1, and widens its interval', () => {
  const { mean, min, max } = pairedRatio([
    [200, 100],
    [100, 200],
  ])
  expect(mean).toBeCloseTo(1)
  expect(min).toBeCloseTo(1 / 4)
  expect(max).toBeCloseTo(4)
})

it('pairedRatio refuses a single pair', () => {
  expect(() => pairedRatio([[1, 1]])).toThrow('at least two pairs')
})
