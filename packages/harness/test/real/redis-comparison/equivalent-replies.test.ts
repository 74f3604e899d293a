// The comparison with Redis accepts another spelling of a score, but no other score.
import { expect, test } from 'vitest'
import { areEquivalent } from '../../../src/real/redis-comparison/equivalent-replies.ts'

test.each([
  ['"12345000000000000000001"', '"1.2345e+22"', true],
  ['"12345000000000010000000"', '"1.2345e+22"', false],
  ['"1234567890123456.25"', '"1234567890123456.2"', true],
  ['"1234567890123456.25"', '"1234567890123456.5"', false],
  ['"9007199254740993"', '"9007199254740992"', false],
])('the score %s and the score %s are equivalent: %s', (expected, actual, isEquivalent) => {
  expect(areEquivalent({ words: ['ZSCORE'], way: 'alone' }, expected, actual)).toBe(isEquivalent)
})
