import { expect, test } from 'vitest'
import { linesOf, loadLines, type Sample, SAMPLES_MAX, appendSample } from '../src/time-series.ts'
import type { NodeOverview } from '../src/index.ts'
import { node, overview } from './fixtures.ts'

const reads = ({ readsPerSecond }: NodeOverview) => readsPerSecond

test('the page remembers a bounded time', () => {
  let moments: readonly Sample[] = []
  for (let at = 0; at <= SAMPLES_MAX; at += 1) moments = appendSample(moments, { at, picture: overview([]) })
  expect([moments.length, moments[0]?.at, moments.at(-1)?.at]).toEqual([SAMPLES_MAX, 1, SAMPLES_MAX])
})

test('a few nodes have a line each, with a gap where a node was away', () => {
  const moments = [
    { at: 1, picture: overview([node('n1', { readsPerSecond: 5 })]) },
    { at: 2, picture: overview([node('n1', { readsPerSecond: null }), node('n2', { readsPerSecond: 7 })]) },
  ]
  expect(linesOf(moments, reads)).toEqual([
    { name: 'n1', values: [5, null] },
    { name: 'n2', values: [null, 7] },
  ])
})

test('many nodes have three lines', () => {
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

test('the load is reported per second, and failures have a line of their own', () => {
  const moments = [
    [0, 10, 0],
    [2, 210, 1],
    [3, 5, 0],
  ].map(([at = 0, done = 0, failed = 0]) => ({
    at,
    picture: overview([], { demo: { processes: [], load: { isOn: true, done, failed, waitingMs: 0 } } }),
  }))
  // The counts begin again when `quorate dev` does.
  expect(loadLines(moments)).toEqual([
    { name: 'done', values: [null, 100, null] },
    { name: 'failed', values: [null, 0.5, null] },
  ])
})
