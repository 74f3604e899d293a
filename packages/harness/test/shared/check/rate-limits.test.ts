// The checker of rate limits on short histories.
import { expect, it } from 'vitest'
import { checkRateLimit } from '../../../src/shared/check/rate-limits.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

type Call = readonly [
  t: number,
  outcome: 'allowed' | 'refused' | 'unknown' | 'failed' | 'evicted',
  cost?: number,
  remaining?: number,
]

/** Returns the violations of calls that follow each other, under a window of 320 ms. */
function problemsOf(max: number, ...calls: Call[]): string[] {
  let version = 0
  const history = calls.map(([t, outcome, cost = 0, remaining = 0], index): Operation => {
    const applied = outcome === 'allowed' || outcome === 'evicted'
    const type = outcome === 'unknown' ? 'info' : outcome === 'failed' ? 'fail' : 'ok'
    if (applied) version += 1
    return {
      process: 'c1',
      type,
      f: outcome === 'evicted' ? 'evict' : 'incr',
      key: 'k',
      argument: cost,
      expectedVersion: null,
      applied,
      seen: type === 'ok' ? { value: remaining, version: null } : null,
      callMs: 2 * index,
      returnMs: type === 'info' ? null : 2 * index + 1,
      position: type === 'ok' ? { epoch: 1, version, t } : null,
      shard: 1,
      error: null,
    }
  })
  return checkRateLimit(history, { max, windowMs: 320 }).map(({ message }) => message)
}

it('a call counts until the last millisecond of its window, and no longer', () => {
  const first: Call = [0, 'allowed', 2, 1]
  expect(problemsOf(3, first, [319, 'refused', 2, 1], [320, 'allowed', 2, 1])).toEqual([])
  expect(problemsOf(3, first, [319, 'allowed', 2, 1])).toEqual([
    'k allowed a cost of 2 while 2 of 3 were in use',
  ])
  expect(problemsOf(3, first, [320, 'refused', 2, 1])).toEqual([
    'k counted a cost of 2 that no allowed call explains',
  ])
})

it('a call may count a 32nd of its window longer if the maximum is above 32', () => {
  expect(problemsOf(40, [0, 'allowed', 30, 10], [329, 'refused', 30, 10])).toEqual([])
  expect(problemsOf(40, [0, 'allowed', 30, 10], [330, 'refused', 30, 10])).toHaveLength(1)
})

it('a forgotten call is a violation even below the maximum, unless the key was evicted', () => {
  expect(problemsOf(3, [0, 'allowed', 1, 2], [5, 'allowed', 1, 2])).toEqual([
    'k counted 0, but allowed calls that cost 1 were within their windows',
  ])
  expect(problemsOf(3, [0, 'allowed', 1, 2], [0, 'evicted'], [5, 'allowed', 1, 2])).toEqual([])
})

it('the refusal of a cost that fits is a violation', () => {
  expect(problemsOf(3, [0, 'refused', 3, 3])).toEqual(['k refused a cost of 3 while only 0 of 3 were in use'])
})

it('counting a refused call, a failed call or a retry is a violation', () => {
  const unexplained = ['k counted a cost of 1 that no allowed call explains']
  expect(problemsOf(3, [0, 'allowed', 1, 2], [1, 'refused', 3, 2], [2, 'allowed', 1, 0])).toEqual(unexplained)
  expect(problemsOf(3, [0, 'failed', 1], [1, 'allowed', 1, 1])).toEqual(unexplained)
  expect(problemsOf(3, [0, 'allowed', 1, 1])).toEqual(unexplained)
})

it('a call with an unknown outcome may count once, for one window, and only after it was made', () => {
  const unknown: Call = [0, 'unknown', 2]
  expect(problemsOf(3, unknown, [1, 'allowed', 3, 0])).toEqual([])
  expect(problemsOf(3, unknown, [900, 'refused', 3, 1], [1_219, 'refused', 3, 1])).toEqual([])
  expect(problemsOf(3, unknown, [900, 'refused', 3, 1], [1_220, 'refused', 3, 1])).toHaveLength(1)
  expect(problemsOf(3, unknown, [1, 'refused', 3, 0])).toHaveLength(1)
  expect(problemsOf(3, [0, 'refused', 3, 1], unknown)).toHaveLength(1)
})
