import { expect, test } from 'vitest'
import { describeEvent } from '../src/describe-event.ts'
import { filterEvents, foldRepeats, mergeEvents } from '../src/events.ts'
import type { LoggedEvent } from '../../inspection/src/reports.ts'

const event = (second: number, node: string, code: string, fields: object = {}): LoggedEvent => ({
  level: 'info',
  time: new Date(second * 1000).toISOString(),
  node,
  code,
  ...fields,
})

test('the events of all nodes merge into one list, newest first', () => {
  const [one, two, three] = [event(1, 'n1', 'leads'), event(2, 'n2', 'leads'), event(3, 'n1', 'stopping')]
  const last = event(3, 'n1', 'stopped')
  expect(
    mergeEvents([
      { node: 'n1', events: [one, three, last] },
      { node: 'n2', events: [two] },
    ]),
  ).toEqual([last, three, two, one])
})

test('events are described in plain words, and can be filtered by words', () => {
  const events = [
    event(1, 'n1', 'leads', { group: 3, term: 2 }),
    event(1, 'n2', 'leads', { group: 0 }),
    event(2, 'n2', 'disk_watch', { level: 'warn', verdict: 'handOver', tried: ['a'] }),
  ]
  expect(events.map(describeEvent)).toEqual([
    'leads shard 3 now',
    'leads the meta group now',
    'reports disk watch (verdict: handOver, tried: a)',
  ])
  expect(filterEvents(events, ' N2 lead', false)).toEqual([events[1]])
  expect(filterEvents(events, '', true)).toEqual([events[2]])
  expect(filterEvents(events, 'constructor', false)).toEqual([])
  expect(describeEvent(event(1, 'n1', 'constructor'))).toBe('reports constructor')
  expect(describeEvent(event(1, 'n1', 'rare', { text: 'x'.repeat(999) }))).toHaveLength(161)
})

test.each([
  [{ do: 'change', change: { drain: ['n3', 'n4'] }, basis: 'f00' }, 'drain n3, n4'],
  [{ do: 'change', change: { moves: [] } }, 'cancel the moves'],
  [{ do: 'change', change: { moves: [{ group: 2, nodes: ['n1'] }] } }, 'move replicas (group: 2, nodes: n1)'],
  [{ do: 'change', change: { shards: { do: 'split', shard: 2 } } }, 'split shard 2'],
  [{ do: 'change', change: { shards: { do: 'add', count: 3 } } }, 'add shards (count: 3)'],
  [{ do: 'change', change: { paused: true, maxBytes: 2 ** 30 } }, 'pause the moves, set maxBytes to 1.0 GiB'],
  [{ do: 'change', change: { preferLeaders: null } }, 'set preferLeaders to none'],
  [{ do: 'change', change: { labels: { n1: { zone: 'a' } } } }, 'change labels (n1 (zone: a))'],
  [{ do: 'remove', node: 'n4' }, 'remove n4'],
  [{ do: 'transfer', group: 0, to: 'n2' }, 'transfer the leadership of the meta group to n2'],
  [{ do: 'copy', group: 3 }, 'copy shard 3'],
  ['{"do":"change","change":{"moves":[…', 'change the cluster'],
])('the operation %j reads "%s"', (operation, text) => {
  const asked = (by: string | null): string =>
    describeEvent(event(1, 'n1', 'operation', { by, from: '10.0.0.7:5001', operation }))
  expect(asked(null)).toBe(`was asked by 10.0.0.7:5001 to ${text}`)
  expect(asked('ops')).toBe(`was asked by the token ops to ${text}`)
})

test('the repeats of a node fold into one line, unless another of its events lies between them', () => {
  const refused = (second: number, node: string) =>
    event(second, node, 'peer_bad_frame', { remote: `10.0.0.9:${50_000 + second}` })
  const events = [
    refused(5, 'n1'),
    refused(4, 'n2'),
    refused(3, 'n1'),
    event(2, 'n1', 'listening'),
    refused(1, 'n1'),
  ]
  const text = 'has refused 10.0.0.9, which speaks another protocol at the peer port'
  expect(foldRepeats(events).map((line) => [line.event, line.text, line.count])).toEqual([
    [events[0], text, 2],
    [events[1], text, 1],
    [events[3], 'has started', 1],
    [events[4], text, 1],
  ])
})
