import { expect, test } from 'vitest'
import { checkGenerations } from '../../../src/shared/check/generations.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

/** An operation that lasts 1 ms, so operations with consecutive times overlap. */
const read = (callMs: number, generation: number, rest: Partial<Operation> = {}): Operation => ({
  process: 'c1',
  type: 'ok',
  f: 'get',
  key: 'group',
  argument: null,
  expectedVersion: null,
  applied: false,
  seen: { value: generation, version: null },
  callMs,
  returnMs: callMs + 1,
  position: null,
  shard: null,
  error: null,
  ...rest,
})
const write = (callMs: number, generation: number): Operation => read(callMs, generation, { f: 'incr' })
const unanswered = (type: 'info' | 'fail'): Operation => read(0, 0, { f: 'incr', type, seen: null })
const stale = (generation: number, version: number, position: number, epoch = 1): Operation =>
  read(10, generation, {
    how: 'stale',
    seen: { value: generation, version },
    position: { epoch, version: position, t: 0 },
  })
const writes = [write(0, 1), write(2, 2)]

test.each([
  [[], [...writes, read(1, 0), read(3, 1), read(5, 2)]],
  [[], [unanswered('info'), read(2, 0), read(4, 1)]],
  [[], [...writes, stale(1, 1, 2), stale(1, 2, 2), stale(2, 3, 4), stale(2, 4, 9), stale(1, 2, 7, 0)]],
  [['several programs wrote generation 1'], [write(0, 1), write(1, 1)]],
  [['generation 2 is more than the programs sent until then'], [write(0, 2), unanswered('fail')]],
  [['generation 0 was found after 1'], [unanswered('info'), read(2, 1), read(4, 0)]],
  [['generation 0 was found after 1'], [unanswered('info'), read(2, 1), write(4, 1)]],
  [['a read saw half of generation 2'], [...writes, stale(2, 3, 3), stale(2, 4, 4)]],
  [['a read saw half of generation 2'], [...writes, stale(2, 3, 4), stale(1, 2, 4)]],
  [['a read saw half of generation 2'], [...writes, stale(2, 3, 2)]],
])('the checker of generations reports the problems %j (history %#)', (problems, history) => {
  expect(checkGenerations(history).map(({ message }) => message)).toEqual(problems)
})
