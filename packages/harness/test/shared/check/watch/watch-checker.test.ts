// The checker of watches passes what a right store may report, and names each kind of wrong stream.
import { describe, expect, it } from 'vitest'
import { countGaps, countLeaderChanges, tooManyGaps } from '../../../../src/shared/check/watch/gaps.ts'
import type { ReceivedEvent, Stream, GoneEvent } from '../../../../src/shared/check/watch/stream.ts'
import { checkWatches } from '../../../../src/shared/check/watch/watches.ts'
import type { FaultRecord } from '../../../../src/shared/history/run-events.ts'
import type { Operation } from '../../../../src/shared/history/history.ts'

/** `A` and `B` share a slot. */
const [A, B, C] = ['{1}a', '{1}b', '{2}c']
const keys = [A, B, C]

/** The write of version v is called at 10 v, and answered at 10 v + 2. Watchers take its event at 10 v + 5. */
function write(
  f: Operation['f'],
  key: string,
  argument: Operation['argument'],
  version: number,
  more: Partial<Operation> = {},
): Operation {
  return {
    process: 'writer',
    type: 'ok',
    f,
    key,
    argument,
    expectedVersion: null,
    applied: true,
    seen: f === 'del' || f === 'evict' ? null : { value: argument, version },
    callMs: 10 * version,
    returnMs: 10 * version + 2,
    position: { epoch: 1, version, t: 0 },
    shard: 1,
    error: null,
    ...more,
  }
}

const unknown = { type: 'info', applied: false, seen: null, position: null, returnMs: null } as const
const failed = { ...unknown, type: 'fail' } as const
const brief = { ttl: 100 }

const read = (key: string, value: string | null, version: number | null, callMs: number): Operation =>
  write('get', key, null, 0, { applied: false, seen: { value, version }, callMs, returnMs: callMs + 1 })

const set = (key: string, value: unknown, version: number, hasTtl = false): ReceivedEvent => ({
  event: { type: 'set', key, value, version, hasTtl },
  atMs: 10 * version + 5,
})
const gone = (key: string, version: number, why: GoneEvent['why'] = 'deleted'): ReceivedEvent => ({
  event: { type: 'gone', key, version, why },
  atMs: 10 * version + 5,
})
const gap = (atMs: number): ReceivedEvent => ({ event: { type: 'gap' }, atMs })
const current = (atMs: number): ReceivedEvent => ({ event: { type: 'current' }, atMs })
const resumed: ReceivedEvent = { event: { type: 'resumed' }, atMs: 0 }

const stream = (received: ReceivedEvent[], more: Partial<Stream> = {}): Stream => ({
  name: 'w',
  keys,
  hasCurrent: false,
  hasRenewals: false,
  openedMs: 0,
  readyMs: 1,
  received,
  isOpen: true,
  ...more,
})

/** A watch with `current` that begins after version 3. */
const late = { hasCurrent: true, openedMs: 35, readyMs: 36 }

function judge(history: Operation[], streams: Stream[], finals: Operation[] = []): string[] {
  const finalReads = new Map(finals.map((one) => [one.key, one]))
  return checkWatches({ keys, history: [...history, ...finals], streams, finalReads }).map(
    ({ message }) => message,
  )
}

const three = [write('set', A, 'x', 1), write('set', B, 'y', 2), write('set', A, 'z', 3)]
const [x, y, z] = [set(A, 'x', 1), set(B, 'y', 2), set(A, 'z', 3)]
const transaction = [
  write('set', A, 't', 1),
  write('set', B, 't', 2, { callMs: 10 }),
  write('set', C, 'c', 3, { callMs: 10 }),
]
const [ta, tb, c] = [set(A, 't', 1), set(B, 't', 2), set(C, 'c', 3)]
const renewed = [write('set', A, 'x', 1, brief), write('touch', A, null, 2, brief)]
const [briefX, renewal] = [set(A, 'x', 1, true), set(A, 'x', 2, true)]

type Case = [what: string, history: Operation[], streams: Stream[], finals?: Operation[]]

describe('legal streams', () => {
  it.each<Case>([
    ['every change', three, [stream([x, y, z])], [read(A, 'z', 3, 99), read(C, null, null, 99)]],
    ['only the watched key', three, [stream([y], { keys: [B] })]],
    ['a gap in place of changes', three, [stream([x, gap(21), z])]],
    ['no change that was called before `ready`', three, [stream([z], { readyMs: 21 })]],
    ['no further changes after the watcher has left', three, [stream([x], { isOpen: false })]],
    ['the remaining changes after a cursor', three, [stream([x, resumed, y, z])]],
    ['slots in any order', transaction, [stream([c, ta, tb])]],
    ['the rest of a transaction after a cursor', transaction, [stream([ta, resumed, c, tb])]],
    ['entries in any order', three, [stream([z, y, current(40)], late)]],
    ['an entry again after a gap', three, [stream([z, y, current(40), gap(50), y, z, current(60)], late)]],
    [
      'an expired entry omitted, and its expiry reported later',
      [write('set', A, 'x', 1, brief)],
      [stream([current(40), gone(A, 5, 'expired')], late)],
    ],
    [
      'no entry that an unknown `del` may have removed',
      [write('set', A, 'x', 1), write('del', A, null, 2, unknown)],
      [stream([current(40)], late)],
    ],
    ['an unknown write', [write('set', A, 'x', 1, unknown)], [stream([x]), stream([x])]],
    ['no event for an unknown write', [write('set', A, 'x', 1, unknown)], [stream([]), stream([])]],
    [
      'an unknown `incr` and `del`',
      [write('incr', A, 1, 1, unknown), write('del', A, null, 2, unknown)],
      [stream([set(A, 1, 1), gone(A, 2)])],
    ],
    [
      'a renewal that the watcher asked for',
      renewed,
      [stream([briefX]), stream([briefX, renewal], { hasRenewals: true })],
    ],
    ['the version of a renewal as an entry', renewed, [stream([renewal, current(40)], late)]],
    [
      'an unknown renewal',
      [write('set', A, 'x', 1, brief), write('touch', A, null, 2, unknown)],
      [stream([briefX]), stream([briefX, renewal], { hasRenewals: true })],
    ],
    [
      'an eviction',
      [write('set', A, 'x', 1), write('evict', A, null, 2)],
      [stream([x, gone(A, 2, 'evicted')])],
    ],
    [
      'a change while a read of the old value is under way',
      [...three, read(A, 'x', 1, 34.5)],
      [stream([x, y, z])],
    ],
  ])('the watch checker accepts a stream with %s', (_, history, streams, finals = []) => {
    expect(judge(history, streams, finals)).toEqual([])
  })
})

describe('illegal streams', () => {
  it.each<[expected: string, ...Case]>([
    ['nobody had written', 'an invented value', [], [stream([x])]],
    ['nobody had written', 'a value before its write', [write('set', A, 'x', 9, unknown)], [stream([x])]],
    ['a write that failed', 'a failed write', [write('set', A, 'x', 1, failed)], [stream([x])]],
    ['but that is {1}a#3 (set to z)', 'a wrong value', three, [stream([x, y, set(A, 'x', 3)])]],
    ['has the version 3', 'a wrong version', three, [stream([x, y, z, set(A, 'z', 4)])]],
    ['with an unexpected time to live', 'an invented time to live', three, [stream([briefX, y, z])]],
    ['no remaining write of unknown outcome', 'an invented deletion', three, [stream([x, y, z, gone(A, 4)])]],
    [
      'no remaining write of unknown outcome',
      'two effects of one `incr`',
      [write('incr', A, 1, 1, unknown)],
      [stream([set(A, 1, 1), set(A, 2, 2)])],
    ],
    ['never had a time to live', 'an invented expiry', three, [stream([x, y, z, gone(A, 4, 'expired')])]],
    ['no replica has reported', 'an invented eviction', three, [stream([x, y, z, gone(A, 4, 'evicted')])]],
    [
      'but that is {1}a#4 (deleted)',
      'a wrong reason',
      [...three, write('del', A, null, 4)],
      [stream([x, y, z, gone(A, 4, 'expired')])],
    ],
    [
      'was gone since',
      'two removals of one entry',
      renewed,
      [stream([briefX, gone(A, 3, 'expired'), gone(A, 4, 'expired')])],
    ],
    ['does not watch', 'a foreign key', three, [stream([x, y], { keys: [B] })]],
    ['twice', 'a change twice', three, [stream([x, x, y, z])]],
    ['twice', 'a change again after a cursor', three, [stream([x, resumed, x, y, z])]],
    ['twice', 'a change again after a gap', three, [stream([x, gap(16), x, y, z])]],
    ['twice', 'an entry again as a change', three, [stream([y, z, current(40), z], late)]],
    ['#1 (set to x) after {1}a#3', 'a key out of order', three, [stream([y, z, x])]],
    ['#2 (set to y) after {1}a#3', 'a slot out of order', three, [stream([x, z, y])]],
    [
      '#1 (set to x) after {1}a#3',
      'an older entry after a gap',
      three,
      [stream([y, z, current(40), gap(50), x, y, z, current(60)], late)],
    ],
    ['only part of transaction', 'a change within a transaction', transaction, [stream([ta, c, tb])]],
    ['only part of transaction', 'a gap within a transaction', transaction, [stream([ta, gap(50)])]],
    ['missed {1}a#1', 'a lost first change', three, [stream([y, z])]],
    ['missed {1}b#2', 'a hole in a watch that has ended', three, [stream([x, z], { isOpen: false })]],
    ['missed {1}b#2', 'a hole at a cursor', three, [stream([x, resumed, z])]],
    ['missed {1}a#3', 'a lost last change', three, [stream([x, y])]],
    ['missed {1}b#2', 'a gap that comes after the hole', three, [stream([x, z, gap(50)])]],
    ['missed {1}b#2', 'a gap that comes before the lost write', three, [stream([x, gap(19), z])]],
    [
      'missed {1}a#1',
      'watchers that disagree on an unknown write',
      [write('set', A, 'x', 1, unknown)],
      [stream([x]), stream([])],
    ],
    [
      'missed {1}a#1',
      'an unknown write that only a read shows',
      [write('set', A, 'x', 1, unknown)],
      [stream([])],
      [read(A, 'x', 1, 99)],
    ],
    [
      'last saw x',
      'an unknown `del` that only a read shows',
      [write('set', A, 'x', 1), write('del', A, null, 2, unknown)],
      [stream([x])],
      [read(A, null, null, 99)],
    ],
    [
      'last saw x',
      'an expiry that is never reported',
      [write('set', A, 'x', 1, brief)],
      [stream([briefX])],
      [read(A, null, null, 999)],
    ],
    ['did not ask for', 'an unwanted renewal', renewed, [stream([briefX, renewal])]],
    ['missed {1}a#2', 'a lost renewal', renewed, [stream([briefX], { hasRenewals: true })]],
    [
      'did not have',
      'a renewal of another value',
      renewed,
      [stream([briefX, set(A, 'y', 2, true)], { hasRenewals: true })],
    ],
    ['`current` without {1}b#2', 'a missing entry', three, [stream([z, current(40)], late)]],
    ['`current` without {1}a#3', 'an old entry', three, [stream([x, y, current(40), z], late)]],
    [
      '`current` without {2}c#4',
      'a hole between scan and changes',
      [write('set', C, 'c', 4), write('set', C, 'd', 6)],
      [stream([current(50), set(C, 'd', 6)], late)],
    ],
    [
      'still waiting for `current`',
      'no new scan after a gap',
      three,
      [stream([y, z, current(40), gap(50)], late)],
    ],
    ['no scan was in progress', '`current` twice', three, [stream([y, z, current(40), current(41)], late)]],
    ['a read is older', 'an old value after an event', [...three, read(A, 'x', 1, 36)], [stream([x, y, z])]],
    ['a read is older', 'a miss after an event', [...three, read(A, null, null, 16)], [stream([x, y, z])]],
    [
      'a read is older',
      'a value after its removal',
      [write('set', A, 'x', 1), write('del', A, null, 2), read(A, 'x', 1, 26)],
      [stream([x, gone(A, 2)])],
    ],
  ])('the watch checker reports "%s" for %s', (expected, _, history, streams, finals = []) => {
    expect(judge(history, streams, finals)).toContainEqual(expect.stringContaining(expected))
  })
})

describe('gaps', () => {
  const led = (...terms: number[]) => ({
    atMs: 0,
    leading: terms.map((term, group) => ({ machine: 'n1', group: String(group), term })),
  })
  const leaders = [led(1, 1, 1), led(2, 1, 1), led(2), led(2, 3, 1), led(2, 1, 2)]
  const faults = [{} as FaultRecord]

  it('a gap does not count if the watcher resumed from a cursor inside its initial scan', () => {
    expect(countGaps(stream([y, resumed, gap(50), y, resumed, gap(60)], late))).toBe(0)
    expect(countGaps(stream([y, gap(50), y, current(55), z, resumed, gap(60)], late))).toBe(2)
  })

  it('leader changes count the new terms of shards, but not the meta group or a deposed leader', () => {
    expect(countLeaderChanges(leaders)).toBe(2)
  })

  it('a run must have fewer than one gap per watcher and leader change, and no gap without a fault', () => {
    expect(tooManyGaps(99, 50, { faults, leaders })).toBeNull()
    expect(tooManyGaps(100, 50, { faults, leaders })).toContain(
      '100 gaps for 50 watchers and 2 leader changes',
    )
    expect(tooManyGaps(0, 50, { faults: [], leaders: [] })).toBeNull()
    expect(tooManyGaps(1, 50, { faults: [], leaders })).toContain('without a fault')
  })
})
