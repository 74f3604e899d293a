import { expect, test } from 'vitest'
import {
  linesOf,
  hitRateOf,
  recentReads,
  type OverviewSample,
  SAMPLES_MAX,
  appendSample,
} from '../src/time-series.ts'
import type { NodeOverview } from '../src/index.ts'
import { node, overview } from './fixtures.ts'

const reads = ({ readsPerSecond }: NodeOverview) => readsPerSecond

test('the dashboard keeps a bounded number of samples', () => {
  let moments: readonly OverviewSample[] = []
  for (let at = 0; at <= SAMPLES_MAX; at += 1) moments = appendSample(moments, { at, picture: overview([]) })
  expect([moments.length, moments[0]?.at, moments.at(-1)?.at]).toEqual([SAMPLES_MAX, 1, SAMPLES_MAX])
})

test('in a small cluster each node has its own chart line, with a gap while the node was down', () => {
  const moments = [
    { at: 1, picture: overview([node('n1', { readsPerSecond: 5 })]) },
    { at: 2, picture: overview([node('n1', { readsPerSecond: null }), node('n2', { readsPerSecond: 7 })]) },
  ]
  expect(linesOf(moments, reads)).toEqual([
    { name: 'n1', values: [5, null] },
    { name: 'n2', values: [null, 7] },
  ])
})

test('in a large cluster a chart shows only the highest, median and lowest values', () => {
  const nodes = Array.from({ length: 299 }, (_, index) => node(`n${index}`, { readsPerSecond: index }))
  const lines = linesOf(
    [{ at: 1, picture: overview([...nodes, node('x', { readsPerSecond: null })]) }],
    reads,
  )
  expect(lines).toEqual([
    { name: 'highest', values: [298] },
    { name: 'median', values: [149] },
    { name: 'lowest', values: [0] },
  ])
})

test('the hit rate weighs every read of the last minute equally', () => {
  const rest = {
    seconds: 1,
    reads: 0,
    writes: 0,
    nearHits: 0,
    evictions: 0,
    expiries: 0,
    p50Ms: null,
    p99Ms: null,
  }
  const sample = (at: number, hits: number, misses: number) => ({
    at,
    picture: overview([], { activity: { ...rest, hits, misses } }),
  })
  expect(hitRateOf(recentReads([sample(0, 0, 500), sample(50, 9, 0), sample(70, 0, 1)]))).toBe(0.9)
  expect(hitRateOf(recentReads([sample(0, 5, 5), sample(70, 0, 0)]))).toBeNull()
})
