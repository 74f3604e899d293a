// The heuristics by which the hand of a database chooses among ranks. The hand's own test covers overdue searches.
import { expect, test } from 'vitest'
import { ranks, RankThreshold } from '../../src/eviction/rank-threshold.ts'

/** Passes over keys of these ranks, and returns the ranks of the victims. */
function revolve(threshold: RankThreshold, keys: readonly number[], isUrgent = false): number[] {
  const victims = keys.filter((rank) => !threshold.skips(isUrgent) && threshold.evicts(rank, isUrgent))
  threshold.endRevolution()
  return victims
}

test.each([
  ['a usual', 8, false],
  ['an urgent', 2, true],
])('sampling: %s search judges one in %i keys, but only in the first revolution', (_, stride, isUrgent) => {
  const threshold = new RankThreshold()
  const unused = Array.from({ length: 32 }, () => ranks.unused)
  expect(revolve(threshold, unused, isUrgent)).toHaveLength(32 / stride)
  expect(revolve(threshold, unused, isUrgent)).toHaveLength(32)
})

test('sampling: a skipped key may be unused, so the second revolution still spares the used keys', () => {
  const threshold = new RankThreshold()
  const used = Array.from({ length: 16 }, () => ranks.recent + 1)
  expect([revolve(threshold, used), revolve(threshold, used)]).toEqual([[], []])
})

test('lowest rank: after a revolution without an unused key, the lowest rank is evicted until a lower one appears', () => {
  const threshold = new RankThreshold()
  revolve(threshold, [])
  expect(revolve(threshold, [3, 2, ranks.tracked])).toEqual([])
  expect(revolve(threshold, [3, 2, ranks.tracked, 2, 1, 2])).toEqual([2, 2, 1])
})
