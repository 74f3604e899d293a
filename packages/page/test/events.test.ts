import { expect, test } from 'vitest'
import { nextQuerySince, filterEvents, EVENTS_MAX, mergeEvents, describeEvent } from '../src/events.ts'
import type { LoggedEvent } from '../src/reports.ts'

const event = (second: number, node: string, code: string, fields: object = {}): LoggedEvent => ({
  level: 'info',
  time: new Date(second * 1000).toISOString(),
  node,
  code,
  ...fields,
})

test('the events of all nodes merge into one bounded list, newest first and without duplicates', () => {
  const [one, two, three] = [event(1, 'n1', 'leads'), event(2, 'n2', 'leads'), event(3, 'n1', 'stopping')]
  const known = mergeEvents([], [{ node: 'n1', events: [one] }])
  const both = mergeEvents(known, [
    { node: 'n1', events: [{ ...one }, three] },
    { node: 'n2', events: [two] },
  ])
  expect(both).toEqual([three, two, one])
  expect([nextQuerySince([]), nextQuerySince([event(60, 'n1', 'leads')])]).toEqual([
    '',
    '1970-01-01T00:00:55.000Z',
  ])
  const many = Array.from({ length: EVENTS_MAX + 5 }, (_, second) => event(second, 'n1', 'leads'))
  const kept = mergeEvents(both, [{ node: 'n1', events: many }])
  expect([kept.length, kept[0]]).toEqual([EVENTS_MAX, many.at(-1)])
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
    'disk watch verdict=handOver tried=["a"]',
  ])
  expect(filterEvents(events, ' N2 lead', false)).toEqual([events[1]])
  expect(filterEvents(events, '', true)).toEqual([events[2]])
  expect(filterEvents(events, 'constructor', false)).toEqual([])
  expect(describeEvent(event(1, 'n1', 'constructor'))).toBe('constructor')
  expect(describeEvent(event(1, 'n1', 'rare', { text: 'x'.repeat(999) }))).toHaveLength(161)
})
