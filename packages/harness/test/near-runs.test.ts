// How the runs `near` and `near-controls` judge what they have seen.
import { expect, it } from 'vitest'
import { atLeast, atMost, formatStats, missedTargets, reportOnly, advisory } from '../src/runs/near/stat.ts'
import { checkSteps, type Step } from '../src/runs/near-controls/recorder.ts'

it('a figure misses its target if it is beyond it, or could not be measured', () => {
  const met = [reportOnly('p50', 9, 'µs'), atLeast('reads', 5, 5, '/s'), atMost('wait', 700, 700, 'ms')]
  const missed = [atLeast('reads', 999_999, 1e6, '/s'), atMost('ratio', NaN, 1.1, 'times')]
  expect(missedTargets([...met, ...missed])).toEqual([
    'reads: 999,999 /s, expected at least 1,000,000 /s',
    'ratio: NaN times, expected at most 1.1 times',
  ])
})

const step = (f: Step['f'], value: string, call: number, end = call + 1): Step => ({
  f,
  value,
  call,
  return: end,
})

it('an old value is legal during a write; after the write, the shortest history has three operations', () => {
  const [first, second, stale] = [step('set', 'old', 0), step('set', 'new', 10, 20), step('get', 'old', 21)]
  const legal = [first, step('get', 'old', 5), step('get', 'old', 15), second, step('get', 'new', 30)]
  expect(checkSteps(legal)).toEqual({ verdict: 'ok', shortest: [] })
  expect(checkSteps([...legal, stale])).toEqual({ verdict: 'illegal', shortest: [first, second, stale] })
})

it('a figure of speed that misses its target is marked in the table, and fails no run', () => {
  const figures = [advisory(atLeast('reads', 1, 2, '/s'))]
  expect(missedTargets(figures)).toEqual([])
  expect(formatStats('title', figures)).toContain('missed (not enforced)')
})
