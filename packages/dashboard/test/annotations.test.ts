import { expect, test } from 'vitest'
import { annotationsBetween } from '../src/annotations.ts'
import type { ClusterOverview, ShardOverview } from '../src/index.ts'
import { node, overview } from './fixtures.ts'

const cluster = (state: string, fields: Partial<ShardOverview> = {}): ClusterOverview =>
  overview([node('n1', { state }), node('n2')], {
    placement: [
      {
        shard: 1,
        leader: 'n1',
        term: 1,
        slots: 9,
        slotsPlanned: 9,
        keys: 0,
        bytes: 0,
        copies: [{ node: 'n2', role: 'follower', lag: 0 }],
        ...fields,
      },
    ],
  })
const marks = (before: ClusterOverview, now: ClusterOverview) =>
  annotationsBetween(before, now).map(({ text }) => text)
const well = cluster('serving')
const winner = { node: 'n2', role: 'leader', lag: 0, electionsWon: 1 } as const

test('the charts mark a failover as a node going down, an election, and the node coming up', () => {
  const killed = cluster('stopped', { leader: null, slots: 0 })
  const elected = cluster('stopped', { leader: 'n2', term: 2, copies: [winner] })
  const back = cluster('serving', { leader: 'n2', term: 2, copies: [winner] })
  expect([marks(well, well), marks(well, killed), marks(killed, elected), marks(elected, back)]).toEqual([
    [],
    ['n1 down'],
    ['1 election'],
    ['n1 up'],
  ])
})

test('the charts mark a move once, even if it starts and ends between two overviews', () => {
  const moving = { ...well, slotMoves: { left: 4, done: 0, moves: [] } }
  const moved = cluster('serving', { slots: 5 })
  expect([marks(well, moving), marks(moving, moved), marks(well, moved)]).toEqual([
    ['slot move'],
    [],
    ['slot move'],
  ])
  expect(marks(well, cluster('serving', { copies: [{ node: 'n3', role: 'follower', lag: 5 }] }))).toEqual([
    'replica move',
  ])
})

test('the charts mark no election for a transfer, or for the old count of a node that is reachable again', () => {
  const transferred = cluster('serving', {
    leader: 'n2',
    term: 2,
    copies: [{ node: 'n2', role: 'leader', lag: 0 }],
  })
  const away = cluster('serving', { copies: [{ node: 'n2', role: 'down', lag: null }] })
  expect([marks(well, transferred), marks(away, cluster('serving', { copies: [winner] }))]).toEqual([[], []])
})

test('the charts mark a drain once, however many replicas it moves', () => {
  const replicaMoves = { running: [], planned: 3, waits: null }
  const step = (name: string) => ({
    ...cluster('serving', { copies: [{ node: name, role: 'learner', lag: 5 }] }),
    replicaMoves,
  })
  const paused = { ...well, replicaMoves: { ...replicaMoves, waits: 'moves are paused' } }
  expect([marks(well, paused), marks(paused, step('n3')), marks(step('n3'), step('n4'))]).toEqual([
    [],
    ['replica move'],
    [],
  ])
})
