// What `run more-machines` concludes from its measurements.
import { describe, expect, it } from 'vitest'
import { drawChart, pointsOf } from '../../../src/runs/machines/chart.ts'
import { flawsOf, type Round, type Row } from '../../../src/runs/machines/results.ts'
import { movedShards, settlingOf } from '../../../src/runs/machines/settling.ts'
import { summarise } from '../../../src/runs/machines/summary.ts'

const valid: Round = {
  rate: 100,
  failed: 0,
  factor: 4,
  nodesBusy: [1, 0.4, 0.4],
  coresUsed: 3,
  realBusy: 0.7,
  generatorBusy: 0.3,
  clockRatio: 1,
}

const row = (changes: Partial<Row>, ...rates: number[]): Row => ({
  part: 'policies',
  build: 'this build',
  clusters: 1,
  nodes: 3,
  shards: 8,
  policy: 'auto',
  load: 'mix',
  leaders: [8, 0, 0],
  rounds: rates.map((rate) => ({ ...valid, rate, generatorBusy: rate / 10_000 })),
  ...changes,
})

const verdicts = (...rows: Row[]) =>
  summarise(rows).map(({ what, seen, target }) => [what.split(': ')[1], seen, target?.isMet])
const transfersAt = (...times: number[]) => times.map((atSeconds, at) => ({ atSeconds, shard: 1 + (at % 3) }))

it.each<[string, Partial<Round>]>([
  ['the real cores were the limit', { realBusy: 0.95 }],
  ['the load generator was the limit', { generatorBusy: 0.9 }],
  ['the throttle did not take effect', { nodesBusy: [0.5, 2, 0.5] }],
  ['the clocks were not slowed', { clockRatio: 4 }],
  ['operations failed', { failed: 1 }],
])('a row is invalid if %s', (flaw, changes) => {
  const flawed = { ...valid, ...changes }
  expect(flawsOf({ rounds: [valid, flawed, flawed] })).toEqual([flaw])
})

describe('the summary', () => {
  it('compares auto with the better policy of the same load, round by round', () => {
    expect(
      verdicts(
        row({ policy: 'even' }, 50, 50, 50),
        row({}, 80, 170, 90),
        row({ policy: 'together' }, 100, 200, 100),
        row({ policy: 'even', load: 'writes' }, 900, 900, 900),
      ),
    ).toEqual([['against together', '0.85 (0.80 to 0.90)', false]])
  })

  it('compares several shards with one shard of the same build', () => {
    const policy = 'together'
    expect(
      verdicts(
        row({ policy, shards: 1 }, 100),
        row({ policy }, 86),
        row({ policy, shards: 1, build: 'other build' }, 200),
      ),
    ).toEqual([['against one shard', '0.86 (0.86 to 0.86)', true]])
  })

  it('expects separate clusters to add up', () => {
    expect(verdicts(row({ policy: 'even' }, 100), row({ policy: 'even', clusters: 4 }, 200))).toEqual([
      ['against 4 times one cluster', '0.5 (0.50 to 0.50)', false],
    ])
  })
})

describe('leaders', () => {
  it('have moved even if two nodes only swapped them', () => {
    expect(movedShards(['n1', 'n2', 'n3'], ['n3', 'n2', 'n1'])).toEqual([1, 3])
  })

  it('settle with the last transfer before the first pause, and later transfers are counted', () => {
    expect(settlingOf(transfersAt(6, 8, 9, 20, 21), 30, 5, 4)).toEqual({
      settledSeconds: 9,
      watchedSeconds: 30,
      transfers: 5,
      later: 2,
      repeated: 2,
    })
  })

  it('have not settled before the nodes could react', () => {
    expect([8, 9].map((seconds) => settlingOf([], seconds, 5, 4).settledSeconds)).toEqual([null, 0])
  })

  it('miss the target if they keep moving', () => {
    const settling = settlingOf(transfersAt(4, 8, 12), 15, 5, 0)
    expect(verdicts(row({ settling }, 100))[0]).toEqual(['settled after', '∞ s', false])
  })
})

describe('the chart', () => {
  const rows = [
    row({}, 100),
    ...[150, 900, 180].map((rate) => row({ nodes: 6 }, rate)),
    row({ load: 'writes' }, 10),
    row({ load: 'writes', nodes: 6 }, 15),
  ]

  it('shows the medians of the valid runs with auto, as multiples of the smallest cluster', () => {
    const ignored = [
      row({ nodes: 12, policy: 'even' }, 1),
      row({ nodes: 12, build: 'other build' }, 1),
      row({ nodes: 12, rounds: [{ ...valid, realBusy: 1 }] }),
    ]
    expect(drawChart(pointsOf([...rows, ...ignored])).match(/\d\.\d×/g)).toEqual(['1.8×', '1.5×'])
  })

  it('is refused if the real cores were faster for one size', () => {
    const faster = row({ nodes: 6, rounds: [{ ...valid, rate: 200, generatorBusy: 0.01 }] })
    expect(() => pointsOf([...rows, faster])).toThrow('cost the load generator 200 to 400 µs')
  })

  it('is refused if a point is missing', () => {
    expect(() => pointsOf(rows.slice(0, -1))).toThrow('lacks a valid row of writes on 6 nodes')
  })
})
