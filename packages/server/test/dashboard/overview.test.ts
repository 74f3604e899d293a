import { expect, test } from 'vitest'
import { describeEvent } from '../../../dashboard/src/describe-event.ts'
import { mergeHistories } from '../../src/dashboard/history.ts'
import { buildOverview } from '../../src/dashboard/overview.ts'
import { StartingShards } from '../../src/dashboard/starting-shards.ts'
import { eventCodes } from '../../src/log/event-codes.ts'
import { type Change, infoWith, names, withNode } from '../../../inspection/test/support/cluster-info.ts'
import { shardMap, shardStatus } from '../../../inspection/test/support/reports.ts'

const noHistory = mergeHistories([])

test('a replica that waits for its snapshot is a learner, although only its leader knows that', () => {
  const nodes = withNode(0, {
    shards: [shardStatus(1, 'leader', { voters: ['n1', 'n2'], learners: ['n3'] })],
  })
  const [shard] = buildOverview(infoWith({ nodes }), noHistory, false).placement
  expect(shard?.copies.map(({ role }) => role)).toEqual(['leader', 'follower', 'learner'])
})

test('a shard without a leader is an outage only if it has slots or a replica that has failed, or stays so', () => {
  const hosts = [names, names, names]
  const grown = shardMap([...hosts, names], names)
  const empty = { ...grown, slots: shardMap(hosts, names).slots }
  const judge = (map: typeof grown, state: 'live' | 'stopped', afterMs = 1_000) => {
    const replica = shardStatus(4, 'follower', { state, slots: 0, voters: names })
    const nodes = withNode(0, { shards: [...(infoWith().nodes[0]?.shards ?? []), replica] })
    const [info, starting] = [infoWith({ map, nodes }), new StartingShards()]
    starting.at(info, 0)
    const { findings, servedShards } = buildOverview(info, noHistory, false, starting.at(info, afterMs))
    return [servedShards, findings.some(({ what }) => what === 'shard 4 has no leader')]
  }
  expect(judge(empty, 'live')).toEqual([4, false])
  expect(judge(empty, 'live', 10_000)).toEqual([3, true])
  expect(judge(empty, 'stopped')).toEqual([3, true])
  expect(judge(grown, 'live')).toEqual([3, true])
})

const overviewOf = (view: Change['view']) => {
  const info = infoWith({ view })
  return buildOverview(info, noHistory, false)
}

test('the overview has the moves of the view, with their reasons and progress', () => {
  const move = { group: 2, nodes: ['n1', 'n2', 'n4'], coming: ['n4'], going: ['n3'], why: 'drain' } as const
  const copy = { bytes: 800, copiedBytes: 200 }
  const slotMove = { move: 1, from: 1, to: 2, left: 5, back: false, ...copy }
  const slots = { shards: [], underWay: [slotMove], left: 9, done: 3, least: 0, maxPauseMs: 50, waits: null }
  const underWay = [{ ...move, ...copy }, move, { ...move, ...copy, cancelled: true }]
  const shown = { shard: 2, coming: ['n4'], going: ['n3'], why: 'drain' }
  const { replicaMoves, slotMoves } = overviewOf({
    underWay,
    next: [move],
    slots: { ...slots, spread: [1, 1] },
  })
  expect(replicaMoves).toEqual({
    running: [
      { ...shown, isRollingBack: false, copy },
      { ...shown, isRollingBack: false, copy: null },
      { ...shown, isRollingBack: true, copy: null },
    ],
    planned: 1,
    waits: null,
  })
  expect(slotMoves).toEqual({
    left: 9,
    done: 3,
    moves: [{ from: 1, to: 2, isRollingBack: false, copy }],
    waits: null,
  })
})

test('the overview has no moves if the cluster is settled, or its plan cannot be read', () => {
  for (const view of [{}, 'no leader'])
    expect(overviewOf(view)).toMatchObject({ replicaMoves: null, slotMoves: null })
})

test('the page has a sentence for every event of a healthy cluster', () => {
  const codes = Object.keys(eventCodes).filter((code) => eventCodes[code]?.level === 'info')
  const textOf = (code: string): string => describeEvent({ level: 'info', time: '', node: 'n1', code })
  expect(codes.length).toBeGreaterThan(20)
  expect(codes.filter((code) => textOf(code).startsWith('reports '))).toEqual([])
})

test('the overview has the drains of `quorate nodes`', () => {
  const leader = shardStatus(1, 'leader', { voters: ['n1', 'n2'] })
  const [first, ...others] = withNode(0, { drainedNodes: ['n2', 'n3'], shards: [leader] })
  const nodes = [first, ...others.map((node) => ({ ...node, shards: [] }))]
  const overview = buildOverview(infoWith({ nodes }), noHistory, false)
  expect(overview.nodes.map(({ drain }) => drain)).toEqual([undefined, 'draining', 'drained'])
})

test('a shard without a live copy has unknown keys and no totals, but keeps the slots of the map', () => {
  const nodes = withNode(0, {}).map((node) => ({
    ...node,
    shards: [shardStatus(1, 'follower', { state: 'condemned' })],
  }))
  const { placement, totals } = buildOverview(infoWith({ nodes }), noHistory, false)
  expect(placement[0]).toMatchObject({ keys: null, bytes: null, term: null, slots: 5_462 })
  expect(totals).toBeNull()
})

test.each([
  [199, true],
  [200, undefined],
])('with %i bytes free and a reserve of 100, a disk is short: %s', (freeBytes, expected) => {
  const disk = { freeBytes, reserveBytes: 100 }
  const nodes = withNode(0, { disk, shards: [] })
  const [node] = buildOverview(infoWith({ nodes }), noHistory, false).nodes
  expect([node?.disk, node?.isDiskShort]).toEqual([disk, expected])
})
