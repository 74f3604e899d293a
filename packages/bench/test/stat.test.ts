// How a named run compares its figures with their targets.
import { expect, it } from 'vitest'
import { atLeast, atMost, formatStats, missedTargets, reportOnly, advisory } from '../src/runs/stat.ts'

it('a figure misses its target if it is beyond the target or could not be measured', () => {
  const met = [reportOnly('p50', 9, 'µs'), atLeast('reads', 5, 5, '/s'), atMost('wait', 700, 700, 'ms')]
  const missed = [atLeast('reads', 999_999, 1e6, '/s'), atMost('ratio', NaN, 1.1, 'times')]
  expect(missedTargets([...met, ...missed])).toEqual([
    'reads: 999,999 /s, expected at least 1,000,000 /s',
    'ratio: NaN times, expected at most 1.1 times',
  ])
})

it('an advisory figure that misses its target is marked in the table, but does not fail the run', () => {
  const figures = [advisory(atLeast('reads', 1, 2, '/s'))]
  expect(missedTargets(figures)).toEqual([])
  expect(formatStats('title', figures)).toContain('missed (not enforced)')
})
