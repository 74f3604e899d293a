import { expect, it } from 'vitest'
import { checkShardOrder } from '../../src/check/shard-order.ts'
import type { Operation } from '../../src/workload/history.ts'

function answer(key: string, version: number, callMs: number, rest: Partial<Operation> = {}): Operation {
  return {
    process: 'c1',
    type: 'ok',
    f: 'get',
    key,
    argument: null,
    expectedVersion: null,
    applied: false,
    seen: { value: null, version: null },
    position: { epoch: 1, version, t: 0 },
    shard: 1,
    error: null,
    callMs,
    returnMs: callMs + 10,
    ...rest,
  }
}

const found = (...operations: Operation[]): number => checkShardOrder(operations).length

it('D4: an answer that does not know of an earlier one of its shard is found, whatever their keys', () => {
  expect(found(answer('a', 7, 0), answer('b', 7, 20), answer('a', 9, 40))).toBe(0)
  expect(found(answer('b', 6, 20), answer('a', 7, 0))).toBe(1)
})

it('a read from memory may know less, but later answers may not know less than it', () => {
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { isFromMemory: true }))).toBe(0)
  expect(found(answer('a', 7, 0, { isFromMemory: true }), answer('b', 6, 20))).toBe(1)
})

it('answers that overlap, of other shards, and stale ones may know less', () => {
  expect(found(answer('a', 7, 0), answer('b', 6, 10))).toBe(0)
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { shard: 2 }))).toBe(0)
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { how: 'stale' }))).toBe(0)
})
