// A restored backup has to show one moment of each shard.
import { expect, it } from 'vitest'
import { BackupCheck } from '../../../src/shared/check/backup.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

const write = (key: string, version: number): Operation => ({
  process: 'c1',
  type: 'ok',
  f: 'set',
  key,
  argument: `v${version}`,
  expectedVersion: null,
  applied: true,
  seen: { value: `v${version}`, version },
  callMs: 0,
  returnMs: 1,
  position: null,
  shard: null,
  error: null,
})

/** The answers to the writes of `a` came in another order than the writes happened. */
const history = [write('a', 13), write('a', 11), write('b', 12)]

/** Returns what is wrong with a copy that has these values. `a` is in shard 1. */
function judge(a: string | undefined, b: string, shardOfB: number = 1): string[] {
  const check = new BackupCheck(history)
  check.observe({ key: 'a', shard: 1, first: 'first a', value: a })
  check.observe({ key: 'b', shard: shardOfB, first: 'first b', value: b })
  return check.violations.map(({ message }) => message)
}

it.each([
  ['first a', 'first b'],
  ['v11', 'first b'],
  ['v11', 'v12'],
  ['v13', 'v12'],
])('the backup checker accepts the values %s and %s as one snapshot', (a, b) => {
  expect(judge(a, b)).toEqual([])
})

it('the backup checker reports a backup that has a write but lacks an earlier write of the same shard', () => {
  expect(judge('v13', 'first b')).toEqual(['shard 1 has version 13 but is missing version 12'])
  expect(judge('first a', 'v12')).toEqual(['shard 1 has version 12 but is missing version 11'])
})

it('the backup checker allows two shards to be copied at different times', () => {
  expect(judge('v13', 'first b', 2)).toEqual([])
})

it('the backup checker reports a key that is missing or has the value of another key', () => {
  expect(judge(undefined, 'first b')).toEqual(['a has the unexpected value undefined'])
  expect(judge('first b', 'first b')).toEqual(['a has the unexpected value first b'])
})
