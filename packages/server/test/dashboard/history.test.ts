// The rates and charts of the dashboard, from the histories of three nodes.
import { limits } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { mergeHistories } from '../../src/dashboard/history.ts'
import { historyOf, START, times } from '../support/histories.ts'

const leader = { slots: limits.slots, keys: 5, reads: 10, hits: 9, misses: 1 }
const followers = (length: number) => [historyOf('n2', times(length)), historyOf('n3', times(length))]
const marksOf = (...args: Parameters<typeof mergeHistories>): string[] =>
  mergeHistories(...args).history.annotations.map(({ at, text }) => `${at - START} ${text}`)

test('the hit rate weighs every read of the last minute equally', () => {
  const samples = [{ ...leader, misses: 500 }, ...times(59, { slots: limits.slots }), { ...leader, hits: 27 }]
  const { history } = mergeHistories([
    historyOf('n1', samples),
    historyOf('n2', times(61, { misses: 1 })),
    historyOf('n3', times(61)),
  ])
  expect(history.recentReads).toEqual({ seconds: 60, hits: 27, misses: 61 })
})

test('a rate is per second although a timer was late, and the quantiles cover the requests of all nodes', () => {
  const { activity, figuresOf } = mergeHistories([
    historyOf('n1', [{ ...leader, ms: 1250, durations: [25, 50], durationMs: 150, busyMs: 625 }]),
    historyOf('n2', [{ durations: [0, 0, 25] }]),
    historyOf('n3', [{}]),
  ])
  expect(activity).toMatchObject({ reads: 8, p50Ms: 6, p99Ms: 10 })
  expect(figuresOf('n1')).toMatchObject({ readsPerSecond: 8, requestMs: 2, busy: 0.5 })
})

test('the charts end at the last second that all nodes have finished, but do not wait for a stalled node', () => {
  const endWith = (samples: number) =>
    mergeHistories([
      historyOf('n1', times(10, leader)),
      historyOf('n2', times(10)),
      historyOf('n3', times(samples)),
    ]).history.times.length
  expect([endWith(9), endWith(3)]).toEqual([9, 10])
})

test('the samples of a node with a wrong clock line up with those of the others', () => {
  const ahead = historyOf('n1', times(3, leader), { first: START + 3600, offsetSeconds: -3600 })
  expect(mergeHistories([ahead, ...followers(3)]).history.cache.reads).toEqual([10, 10, 10])
})

/** n1 leads for two seconds and is killed. n2 takes over, and n1 returns in the fifth second. */
const failover = [
  historyOf('n1', times(1), { boot: 2, first: START + 4 }),
  historyOf('n2', [{}, {}, { silent: ['n1'] }, { ...leader, silent: ['n1'], elections: 1 }, leader]),
  historyOf('n3', [{}, {}, ...times(2, { silent: ['n1'] }), {}]),
]

test("after a leader's restart, the time that it led is unknown, and the hit rate covers only the time since", () => {
  expect(mergeHistories(failover).history).toMatchObject({
    cache: { reads: [null, null, 0, 10, 10], keys: [null, null, null, 5, 5] },
    recentReads: { seconds: 3, hits: 18, misses: 2 },
    missing: [{ node: 'n1', seconds: 2 }],
  })
})

test('the history of an ended run fills the time before a restart', () => {
  const { history } = mergeHistories(failover, [historyOf('n1', times(2, leader))])
  expect([history.cache.reads, history.missing]).toEqual([[10, 10, 0, 10, 10], []])
})

test('a node that is cut off does not take its own zeros for those of the cluster', () => {
  const others = ['n2', 'n3'].map((node) => ({ node, history: 'unreachable' }) as const)
  expect(mergeHistories([historyOf('n1', [{ silent: ['n2', 'n3'] }]), ...others]).activity).toBeNull()
})

test('the charts mark a failover as a node going down, an election, and the node coming up', () => {
  expect(marksOf(failover)).toEqual(['3 n1 down', '4 1 election', '5 n1 up'])
})

test('the charts mark a drain once, however many replicas it moves', () => {
  const move = { movesReplicas: true }
  const samples = [{}, move, move, {}, move, ...times(6), { movesSlots: true }]
  expect(marksOf([historyOf('n1', samples)])).toEqual(['2 replica move', '12 slot move'])
})

test('in a large cluster a chart shows only the highest, median and lowest values', () => {
  const nodes = Array.from({ length: 299 }, (_, reads) => historyOf(`n${reads}`, [{ reads }]))
  expect(
    mergeHistories([...nodes, { node: 'x', history: 'unreachable' }]).history.nodes.readsPerSecond,
  ).toEqual([
    { name: 'highest', values: [298] },
    { name: 'median', values: [149] },
    { name: 'lowest', values: [0] },
  ])
})
