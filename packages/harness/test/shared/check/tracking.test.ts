// The checker of client tracking accepts what a correct port may send, and finds each kind of lost or misplaced invalidation.
import { expect, it } from 'vitest'
import {
  CALM_BOUND_MS,
  checkTracking,
  FAULT_BOUND_MS,
  type Observation,
  type TrackingEvent,
  type TrackingHistory,
} from '../../../src/shared/check/tracking.ts'

interface Case extends Partial<Omit<TrackingHistory, 'connections'>> {
  /** The events after the client has cached `k` = `old` at 10 ms. */
  readonly events: readonly TrackingEvent[]
  readonly prefixes?: readonly string[]
}

const write: Observation = { key: 'k', callMs: 20, returnMs: 30 }
const invalidated = (atMs: number, key = 'k'): TrackingEvent => ({ type: 'invalidated', key, atMs })
const flushed = (atMs: number): TrackingEvent => ({ type: 'flushed', atMs })
const cached = (atMs: number): TrackingEvent => ({ type: 'cached', key: 'k', value: 'old', atMs })
const wrote: TrackingEvent = { type: 'wrote', key: 'k', atMs: 30 }
const replied: TrackingEvent = { type: 'replied', atMs: 30 }
const lateMs = 30 + FAULT_BOUND_MS + 1

function messagesOf({ events, prefixes, ...others }: Case): string[] {
  const all: TrackingEvent[] = [{ type: 'asked', key: 'k', atMs: 0 }, cached(10), ...events]
  return checkTracking({
    connections: [{ name: 'reader', nodes: ['n1', 'n2'], prefixes: prefixes ?? null, events: all }],
    observations: [write],
    pauses: [],
    calmFromMs: Infinity,
    endMs: 60_000,
    ...others,
  }).map(({ message }) => message)
}

it.each<[string, Case]>([
  ['an invalidation at the bound', { events: [invalidated(30 + FAULT_BOUND_MS)] }],
  ['an invalidation before the write returns', { events: [invalidated(25)], calmFromMs: 0 }],
  ['a flush instead of an invalidation', { events: [flushed(40)], calmFromMs: 0 }],
  ['a connection that closes', { events: [{ type: 'closed', atMs: 40 }] }],
  ['a client that drops the key itself', { events: [{ type: 'dropped', key: 'k', atMs: 20 }] }],
  ['a value that nobody changes', { events: [], observations: [{ ...write, value: 'old' }] }],
  ['a write that may precede the cached read', { events: [], observations: [{ ...write, callMs: 9 }] }],
  ['a write to another key', { events: [], observations: [{ ...write, key: 'other' }] }],
  [
    'a delay while its node is paused',
    { events: [invalidated(lateMs)], pauses: [{ node: 'n2', fromMs: 0, toMs: 40 }] },
  ],
  ['an own write that invalidates before the next reply', { events: [wrote, invalidated(30), replied] }],
  ['any key with a prefix of BCAST', { events: [invalidated(40), invalidated(41, 'k2')], prefixes: ['k'] }],
  ['many flushes under faults', { events: [flushed(40), flushed(50), flushed(60)], calmFromMs: 55 }],
])('accepts %s', (_, history) => {
  expect(messagesOf(history)).toEqual([])
})

it.each<[string, Case, string]>([
  ['a lost invalidation', { events: [] }, 'never got its invalidation'],
  ['a lost invalidation just before the end', { events: [], endMs: 31 }, 'never got'],
  [
    'a change that only a read shows',
    { events: [], observations: [{ ...write, value: 'nil' }] },
    'never got',
  ],
  [
    'an invalidation that overtakes the reply with the old value',
    { events: [invalidated(15), cached(15)] },
    'never got',
  ],
  ['a late invalidation', { events: [invalidated(lateMs)] }, `kept it for ${FAULT_BOUND_MS + 1} ms`],
  ['a connection that closes late', { events: [{ type: 'closed', atMs: lateMs }] }, 'kept it for'],
  [
    'a late invalidation without faults',
    { events: [invalidated(31 + CALM_BOUND_MS)], calmFromMs: 0 },
    'kept it for',
  ],
  [
    'a delay while another node is paused',
    { events: [invalidated(lateMs)], pauses: [{ node: 'n3', fromMs: 0, toMs: 5_000 }] },
    'kept it for',
  ],
  [
    'a delay that a pause before the write cannot explain',
    { events: [invalidated(lateMs)], pauses: [{ node: 'n1', fromMs: 0, toMs: 30 }] },
    'kept it for',
  ],
  [
    'an own write that invalidates after the next reply',
    { events: [wrote, replied, invalidated(30)] },
    'own write to k',
  ],
  ['a key that was never read', { events: [invalidated(40), invalidated(41, 'k2')] }, 'heard of k2'],
  ['a key outside the prefixes', { events: [invalidated(40)], prefixes: ['other'] }, 'heard of k,'],
  [
    'a push inside a reply',
    { events: [{ type: 'malformed', text: '[+OK, push []]', atMs: 30 }, invalidated(40)] },
    'received [+OK, push []]',
  ],
  [
    'a port that always flushes',
    { events: [flushed(40), flushed(50)], calmFromMs: 0 },
    '2 times without a fault',
  ],
])('finds %s', (_, history, message) => {
  expect(messagesOf(history)).toEqual([expect.stringContaining(message)])
})
