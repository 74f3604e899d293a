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
type Call = readonly [effect: OrderedWrite['effect'], end: number | 'unknown' | 'not-done']
type Change = Pick<AppliedChange, 'kind'> & Partial<AppliedChange>

const set = (id: number): Change => ({ kind: 'set', value: textOfWrite(id) })
const largeSet = (id: number): Change => ({ kind: 'set', value: 'head', ttl: ttlOfWrite(id) })
const touch = (id: number): Change => ({ kind: 'redated', ttl: ttlOfWrite(id) })
const sum = (value: number): Change => ({ kind: 'counted', value })
const persist: Change = { kind: 'redated' }
const del: Change = { kind: 'deleted' }

/** Calls get the ids, and changes the versions, from 1 on. */
function judge(calls: readonly Call[], changes: readonly Change[]): string {
  const writes = calls.map(([effect, end], at): OrderedWrite => ({
    id: at + 1,
    effect,
    form: effect,
    callMs: at,
    code: null,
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
])('finds %s', (_, calls, changes, message) => {
  expect(judge(calls, changes)).toMatch(message)
})
