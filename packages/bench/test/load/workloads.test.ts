import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { KEY_PREFIX, requestsOf, withShortTtl, type Workload, WORKLOADS } from '../../src/load/workloads.ts'

const CALLS = 10_000
const rowOf = (wanted: number): Workload => WORKLOADS.find(({ row }) => row === wanted) ?? assert.fail()

it.each([8, 37, 50])('the requests of row %d have its rate, shares, key size and skew', (row) => {
  const { perSecond, keyBytes, writeShare, newKeyShare, missShare, zipfExponent } = rowOf(row)
  const { preloaded, next, nextGapMs } = requestsOf(rowOf(row), 1)
  const known = new Set(preloaded)
  const calls = Array.from({ length: CALLS }, next)
  const unknown = calls.filter(({ key }) => !known.has(key))
  const expectShare = ({ length }: readonly unknown[], share: number): void =>
    expect(Math.abs(length - share * CALLS)).toBeLessThanOrEqual(4 * Math.sqrt(CALLS * share * (1 - share)))
  expectShare(
    calls.filter(({ isWrite }) => isWrite),
    writeShare,
  )
  expectShare(
    unknown.filter(({ isWrite }) => isWrite),
    newKeyShare,
  )
  expectShare(
    unknown.filter(({ isWrite }) => !isWrite),
    (1 - writeShare) * missShare,
  )
  const weights = preloaded.reduce((sum, _, at) => sum + (at + 1) ** -zipfExponent, 0)
  expectShare(
    calls.filter(({ key }) => key === preloaded[0]),
    (1 - unknown.length / CALLS) / weights,
  )
  expect(new Set(unknown.map(({ key }) => key)).size).toBe(unknown.length)
  expect(calls.filter(({ key }) => key.length !== keyBytes || !key.startsWith(KEY_PREFIX))).toEqual([])
  expect((calls.reduce((ms) => ms + nextGapMs(), 0) * perSecond) / 1_000 / CALLS).toBeCloseTo(1, 1)
})

it('the seed decides the requests and their times', () => {
  const [first, again, other] = [1, 1, 2].map((seed) => {
    const { next, nextGapMs } = requestsOf(rowOf(50), seed)
    return Array.from({ length: 20 }, () => [nextGapMs(), next()])
  })
  expect(again).toEqual(first)
  expect(other).not.toEqual(first)
})

it('only the time to live of rows 15 and 37 can be shortened', () => {
  expect([4, 15, 37].map((row) => withShortTtl(rowOf(row), 25).ttlSeconds)).toEqual([60, 25, 20])
})
