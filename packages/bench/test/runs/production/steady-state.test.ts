import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { type Workload, WORKLOADS } from '../../../src/load/workloads.ts'
import { cacheStateOf, secondsUntilSteady } from '../../../src/runs/production/steady-state.ts'

const rowOf = (wanted: number): Workload => WORKLOADS.find(({ row }) => row === wanted) ?? assert.fail()

it('a cache is expected to be steady when it is full or keys expire, whichever comes first', () => {
  const secondsOf = (maxBytes: number): number[] =>
    [4, 8, 13, 37, 50].map((row) => Math.round(secondsUntilSteady(rowOf(row), maxBytes)))
  expect(secondsOf(512 * 2 ** 20)).toEqual([60, 0, 134, 20, 600])
  expect(secondsOf(Infinity)).toEqual([60, 0, 300, 20, 900])
})

it.each([
  ['is not steady before its first eviction, however late that is', 13, 299, 0, true, null],
  ['is full from its first eviction', 13, 140, 1, true, { state: 'full', sinceSeconds: 140 }],
  ['expires keys from their time to live', 37, 22, 0, true, { state: 'expiring', sinceSeconds: 20 }],
  ['is steady at once without new keys', 8, 15, 0, true, { state: 'constant', sinceSeconds: 0 }],
  ['counts as growing if the run does not wait', 52, 15, 0, false, { state: 'growing', sinceSeconds: 0 }],
])('a cache %s', (_, row, seconds, evictions, waits, expected) => {
  expect(cacheStateOf(rowOf(row), seconds, evictions, waits)).toEqual(expected)
})
