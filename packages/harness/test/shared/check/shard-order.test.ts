import { expect, it } from 'vitest'
import { checkShardOrder } from '../../../src/shared/check/shard-order.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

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

it('D4: the checker reports an answer with an older shard version than an earlier answer, even for another key', () => {
  expect(found(answer('a', 7, 0), answer('b', 7, 20), answer('a', 9, 40))).toBe(0)
  expect(found(answer('b', 6, 20), answer('a', 7, 0))).toBe(1)
})

it('a near-cache read may have an older shard version, but a later answer may not be older than that read', () => {
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { isFromMemory: true }))).toBe(0)
  expect(found(answer('a', 7, 0, { isFromMemory: true }), answer('b', 6, 20))).toBe(1)
})

it('concurrent answers, answers of other shards and stale reads may have an older shard version', () => {
  expect(found(answer('a', 7, 0), answer('b', 6, 10))).toBe(0)
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { shard: 2 }))).toBe(0)
  expect(found(answer('a', 7, 0), answer('b', 6, 20, { how: 'stale' }))).toBe(0)
})
