// How the runs `near` and `near-controls` judge what they have seen.
import { expect, it } from 'vitest'
import { checkSteps, type Step } from '../../../src/real/named-runs/near-controls/recorder.ts'

const step = (f: Step['f'], value: string, call: number, end = call + 1): Step => ({
  f,
  value,
  call,
  return: end,
})

it('an old value is legal during a write, and after the write gives a counterexample of three operations', () => {
  const [first, second, stale] = [step('set', 'old', 0), step('set', 'new', 10, 20), step('get', 'old', 21)]
  const legal = [first, step('get', 'old', 5), step('get', 'old', 15), second, step('get', 'new', 30)]
  expect(checkSteps(legal)).toEqual({ verdict: 'ok', shortest: [] })
  expect(checkSteps([...legal, stale])).toEqual({ verdict: 'illegal', shortest: [first, second, stale] })
})
