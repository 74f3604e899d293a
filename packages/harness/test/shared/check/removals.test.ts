// The judge of the workload `removals`, on the calls and the log of one key.
import { expect, it } from 'vitest'
import type { AppliedChange } from '../../../src/shared/check/applied-changes.ts'
import {
  COUNTED,
  type FirstAttempt,
  RemovalChecker,
  UNLOADED_TEXT,
} from '../../../src/shared/check/removals.ts'

/** Null stands for a deletion. The changes get the versions and the times from 1 on. */
function violationsOf(values: readonly AppliedChange['value'][], ...attempts: FirstAttempt[]): number {
  const checker = new RemovalChecker('k')
  checker.attempts.push(...attempts)
  const changes = values.map((value, at): AppliedChange => ({
    kind: value === null ? 'deleted' : 'set',
    value,
    version: at + 1,
    atMs: at + 1,
    ttl: 0,
  }))
  return checker.checkDeletions(changes).length
}

const attempt = (
  outcome: FirstAttempt['outcome'],
  callMs = 0,
  version: number | null = null,
): FirstAttempt => ({ outcome, callMs, version })

it('a repeat may delete loaded values, but no counter and no session', () => {
  expect(violationsOf([1, null, 2, null], attempt('not-done'))).toBe(0)
  expect(violationsOf([COUNTED + 1, null], attempt('not-done'))).toBe(1)
  expect(violationsOf([UNLOADED_TEXT, null], attempt('not-done'))).toBe(1)
})

it('a first attempt deletes any entry, once and after its call', () => {
  const twice = [COUNTED, null, UNLOADED_TEXT, null]
  expect(violationsOf(twice, attempt('unknown'), attempt('ok', 0, 4))).toBe(0)
  expect(violationsOf(twice, attempt('unknown'))).toBe(1)
  expect(violationsOf([COUNTED, null], attempt('unknown', 3))).toBe(1)
})

it('a rejected removal binds the later reads of its client, and a resolved one those of all', () => {
  const checker = new RemovalChecker('k')
  const { revision: old } = checker
  const earlier = checker.beginRead('c1', ['c1'])
  checker.change()('c1')
  expect([earlier(old), checker.beginRead('c2', ['c2'])(old)]).toEqual([[], []])
  expect(checker.beginRead('c1', ['c1'])(old)).toHaveLength(1)
  checker.change()()
  expect(checker.beginRead('c2', ['c2'])(old + 1)).toHaveLength(1)
  expect(checker.beginRead('c2', ['c2'])(checker.revision)).toEqual([])
})
