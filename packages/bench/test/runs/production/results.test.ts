import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { WORKLOADS } from '../../../src/load/workloads.ts'
import type { Round } from '../../../src/runs/machines/results.ts'
import { flawsOf, formatResults, isCarried, type Result } from '../../../src/runs/production/results.ts'

const sample: Round = {
  rate: 1_000,
  failed: 0,
  factor: 3,
  nodesBusy: [0.5],
  coresUsed: 1,
  realBusy: 0.5,
  generatorBusy: 0.2,
  clockRatio: 1,
}

const resultOf = (changes: Partial<Result> = {}, wanted: number = 4): Result => ({
  run: 'a',
  round: 1,
  seed: 1,
  system: 'this',
  version: '1.0.0',
  cores: 'real',
  nodes: 3,
  workload: WORKLOADS.find(({ row }) => row === wanted) ?? assert.fail(),
  warmSeconds: 1,
  state: 'expiring',
  served: 5_000,
  failed: 0,
  dropped: 0,
  p50Ms: 1,
  p99Ms: 10,
  maxMs: 500,
  nodeCores: 1,
  clientCores: 0.5,
  leaders: [],
  samples: [sample],
  ...changes,
})
const invalid = resultOf({ cores: 'emulated', samples: [{ ...sample, realBusy: 0.99 }] })
const printed = (...results: Result[]): string => formatResults(results).replaceAll(/ +/g, ' ')

it('a row is carried only without failed and dropped calls, and with a p99 under 100 ms', () => {
  const changes = [{ p99Ms: 99.9 }, { p99Ms: 100 }, { failed: 1 }, { dropped: 1 }, { served: 0 }]
  expect(changes.filter((change) => isCarried(resultOf(change)))).toEqual([{ p99Ms: 99.9 }])
})

it('busy real cores invalidate only an emulated result, and failed calls invalidate none', () => {
  expect(flawsOf(invalid)).toEqual(['the real cores were the limit'])
  expect(flawsOf({ ...invalid, cores: 'real' })).toEqual([])
  expect(flawsOf({ ...invalid, samples: [{ ...sample, failed: 1 }] })).toEqual([])
  expect(printed(invalid)).toBe('')
})

it('the table has the medians of the rounds, but hides no failure of a single round', () => {
  expect(
    printed(resultOf(), resultOf({ p99Ms: 20 }), resultOf({ p99Ms: 90, failed: 2, dropped: 3 })),
  ).toContain('row 4 (2.44 kB, 7 % writes) this 1.0.0 expiring 60 5,260 5,000 1 20 2 3 200 1 0.5 2 of 3')
})

it('the first seconds have a table of their own, and do not decide whether a row is carried', () => {
  const text = printed(resultOf({ first: { ...resultOf({ p99Ms: 4_000 }), seconds: 15, isCold: true } }))
  expect(text).toMatch(/expiring 60 5,260 5,000 1 10 .* 1 of 1\n\nthe first seconds/)
  expect(text).toMatch(/15 s, cold 60 5,260 5,000 1 4,000 .* 0 of 1$/)
})

it('the builds are compared within each round of each run, and the rows by their geometric mean', () => {
  const text = printed(
    resultOf({ run: 'b', nodeCores: 100 }),
    resultOf({ round: 2, nodeCores: 100 }),
    resultOf(),
    resultOf({ system: 'other', nodeCores: 2 }),
    resultOf({}, 8),
    resultOf({ system: 'other', nodeCores: 2, served: 1_250, p99Ms: 90 }, 8),
  )
  expect(text).toContain(
    '7 % writes) 2.00 1.00 1.00\nrow 8 (9.5 kB, 50 % writes) 8.00 4.00 9.00\ngeometric mean 4.00 2.00 3.00',
  )
})
