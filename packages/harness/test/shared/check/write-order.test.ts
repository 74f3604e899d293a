// The judge of the workload `write-order`, on logs of one key that are written by hand.
import { expect, it } from 'vitest'
import type { AppliedChange } from '../../../src/shared/check/applied-changes.ts'
import {
  checkWriteOrder,
  type OrderedWrite,
  textOfWrite,
  ttlOfWrite,
} from '../../../src/shared/check/write-order.ts'

/** A version stands for an answer, and a version with `.5` for an answer that reports no change. */
type Call = readonly [
  effect: OrderedWrite['effect'],
  end: number | 'unknown' | 'not-done',
  more?: Pick<OrderedWrite, 'size' | 'deadlineMs'>,
]
type Change = Pick<AppliedChange, 'kind'> & Partial<AppliedChange>

const set = (id: number): Change => ({ kind: 'set', value: textOfWrite(id) })
const largeSet = (id: number): Change => ({ kind: 'set', value: 'head', ttl: ttlOfWrite(id) })
const touch = (id: number): Change => ({ kind: 'redated', ttl: ttlOfWrite(id) })
const sum = (value: number): Change => ({ kind: 'counted', value })
const pushed = (size: number, ids: readonly number[], stampMs = 0): Change => ({
  kind: 'set',
  value: 'head',
  stampMs,
  list: { size, added: ids.map(textOfWrite) },
})
const persist: Change = { kind: 'redated' }
const del: Change = { kind: 'deleted' }

/** Calls get the ids, and changes the versions, from 1 on. */
function judge(calls: readonly Call[], changes: readonly Change[]): string {
  const writes = calls.map(([effect, end, more], at): OrderedWrite => ({
    id: at + 1,
    effect,
    form: effect,
    callMs: at,
    code: null,
    ...more,
    ...(typeof end === 'number'
      ? { outcome: 'ok', answer: { version: Math.floor(end), mayHaveChanged: Number.isInteger(end) } }
      : { outcome: end, answer: null }),
  }))
  const usual = { value: null, ttl: 0, atMs: 0 } as const
  const applied = changes.map((change, at) => ({ ...usual, version: at + 1, ...change }))
  return checkWriteOrder('k', writes, applied)
    .map(({ message }) => message)
    .join()
}

type Row = readonly [what: string, calls: readonly Call[], changes: readonly Change[]]

it.each<Row>([
  [
    'writes in the order of their calls',
    [
      ['set', 1],
      ['touch', 2],
      ['persist', 3],
      ['del', 4],
      ['del', 4.5],
    ],
    [largeSet(1), touch(2), persist, del],
  ],
  [
    'unknown writes that apply in their place, or never',
    [
      ['del', 'unknown'],
      ['set', 'unknown'],
      ['del', 'unknown'],
      ['set', 'unknown'],
      ['set', 3],
    ],
    [set(2), del, set(5)],
  ],
  [
    'increments that overtake each other',
    [
      ['incr', 2],
      ['incr', 1],
    ],
    [sum(2), sum(3)],
  ],
  [
    'an eviction between two writes',
    [
      ['set', 1],
      ['del', 2.5],
    ],
    [set(1), { kind: 'evicted' }],
  ],
  [
    'a persist whose work an unknown one has done',
    [
      ['set', 1],
      ['persist', 'unknown'],
      ['set', 2.5],
      ['persist', 2],
    ],
    [largeSet(1), persist],
  ],
  [
    'pushes that share a change, and an unknown one within the clock skew',
    [
      ['push', 1, { size: 1 }],
      ['push', 1, { size: 2 }],
      ['del', 2],
      ['push', 'unknown', { deadlineMs: 10 }],
    ],
    [pushed(2, [1, 2]), del, pushed(1, [4], 510)],
  ],
  [
    'a push whose log entry also evicts the list',
    [['push', 1]],
    [{ kind: 'set', value: 'head' }, { kind: 'evicted' }],
  ],
])('accepts %s', (_, calls, changes) => {
  expect(judge(calls, changes)).toBe('')
})

it.each<readonly [...Row, message: RegExp]>([
  [
    'a set that overtakes',
    [
      ['set', 2],
      ['set', 1],
    ],
    [set(2), largeSet(1)],
    /write 1 .* after the later write 2/,
  ],
  [
    'a late unknown set, although the last value is right',
    [
      ['set', 'unknown'],
      ['set', 1],
      ['set', 3],
    ],
    [set(2), set(1), set(3)],
    /write 1 .* after the later write 2/,
  ],
  [
    'a del that came first and found nothing',
    [
      ['set', 1],
      ['del', 0.5],
    ],
    [set(1)],
    /write 1 .* after the later write 2/,
  ],
  [
    'a late unknown del',
    [
      ['del', 'unknown'],
      ['set', 1],
    ],
    [set(2), del],
    /a del applied at version 2/,
  ],
  ['an unknown del that applies twice', [['del', 'unknown']], [del, del], /a del applied at version 2/],
  [
    'an increment that a set overtakes',
    [
      ['incr', 2],
      ['set', 1],
    ],
    [{ kind: 'set', value: 2 }, sum(3)],
    /write 1 .* after the later write 2/,
  ],
  ['a refused write that applies', [['set', 'not-done']], [set(1)], /contradicts its outcome/],
  ['a write that applies twice', [['set', 'unknown']], [set(1), set(1)], /applied again/],
  ['an acknowledged write that is lost', [['set', 1]], [], /is not in the log/],
  [
    'pushes that change places',
    [
      ['push', 1],
      ['push', 1],
    ],
    [pushed(2, [2, 1])],
    /after the later write 2/,
  ],
  [
    'a push that a del overtakes',
    [
      ['push', 'unknown'],
      ['del', 0.5],
    ],
    [pushed(1, [1])],
    /after the later write 2/,
  ],
  ['a push that applies twice', [['push', 2]], [pushed(1, [1]), pushed(2, [1])], /applied again/],
  ['a refused push that applies', [['push', 'not-done']], [pushed(1, [1])], /contradicts its outcome/],
  [
    'a push that is lost',
    [
      ['push', 1],
      ['push', 1],
    ],
    [pushed(1, [1])],
    /write 2 .* is not in the log/,
  ],
  ['a wrong size', [['push', 1, { size: 2 }]], [pushed(1, [1])], /returned the size 2, but is value 1/],
  [
    'a late push',
    [['push', 'unknown', { deadlineMs: 10 }]],
    [pushed(1, [1], 511)],
    /501 ms after its deadline/,
  ],
  [
    'a list that shrinks',
    [
      ['push', 1],
      ['push', 1],
    ],
    [pushed(2, [1, 2]), pushed(1, [])],
    /lost values/,
  ],
])('finds %s', (_, calls, changes, message) => {
  expect(judge(calls, changes)).toMatch(message)
})
