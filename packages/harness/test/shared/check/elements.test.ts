// The bounds that the adds of a grow-only set put on a count of its elements.
import { expect, it } from 'vitest'
import { checkSizes } from '../../../src/shared/check/elements.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

const adds = [
  { type: 'ok', callMs: 0, returnMs: 1 },
  { type: 'fail', callMs: 0, returnMs: 1 },
  { type: 'info', callMs: 0, returnMs: null },
  { type: 'ok', callMs: 4, returnMs: 6 },
  { type: 'ok', callMs: 8, returnMs: 9 },
] as Operation[]

it('a count must lie between the adds acknowledged before it and those that may have happened by its end', () => {
  const isAccepted = (size: number): boolean =>
    checkSizes(adds, [{ process: 'reader', callMs: 5, returnMs: 7, size }]).length === 0
  expect([0, 1, 2, 3, 4].map(isAccepted)).toEqual([false, true, true, true, false])
})
