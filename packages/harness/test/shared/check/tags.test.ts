// The checker of the `tags` workload on short histories.
import { expect, test } from 'vitest'
import { TagChecker } from '../../../src/shared/check/tags.ts'

test.each([
  { kind: 'hard', tag: 'a', violations: 1 },
  { kind: 'hard', tag: 'b', violations: 0 },
  { kind: 'hard', tag: 'b', read: { tags: ['b'] }, violations: 1 },
  { kind: 'hard', tag: 'a', read: { allowStale: true }, violations: 1 },
  { kind: 'soft', tag: 'a', violations: 1 },
  { kind: 'soft', tag: 'a', read: { allowStale: true }, violations: 0 },
  { kind: 'soft', tag: 'a', isNested: true, violations: 1 },
] as const)(
  'the tag checker judges a read of an old value with the tag a after an invalidation: %j',
  ({ kind, tag, read, isNested, violations }) => {
    const checker = new TagChecker(['a', 'b'])
    const old = checker.load(['a'])
    checker.commit([tag], kind)()
    checker.beginRead({ description: 'get', ...read })(isNested ? checker.loadFrom(old) : old)
    expect(checker.violations).toHaveLength(violations)
  },
)

test('a value that combines others is as old as its oldest part of each row, and says nothing about other rows', () => {
  const checker = new TagChecker(['a', 'b'])
  const old = checker.load(['a'])
  checker.commit(['a', 'b'], 'hard')()
  const fresh = checker.load(['a'])
  const check = checker.beginRead({ description: 'get', tags: ['b'] })
  check(checker.combine([fresh]))
  expect(checker.violations).toEqual([])
  check(checker.combine([fresh, old]))
  expect(checker.violations).toHaveLength(1)
})

test('a read that overlaps an invalidation may return the old value, and its own load does not count as a hit', () => {
  const checker = new TagChecker(['a'])
  const old = checker.load(['a'])
  const acknowledge = checker.commit(['a'], 'hard')
  const check = checker.beginRead({ description: 'get' })
  acknowledge()
  check(old)
  check(checker.load(['a']))
  expect(checker).toMatchObject({ violations: [], hits: 1, invalidations: 1 })
})
