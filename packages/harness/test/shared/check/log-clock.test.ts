import { expect, it } from 'vitest'
import { checkLogClock } from '../../../src/shared/check/log-clock.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

/** The simulated world began at wall time 1,000,000. */
const wallMsAt = (nowMs: number): number => 1_000_000 + nowMs

/** Makes an answer at log time `t` that came after 20 ms. */
function answer(t: number): Operation {
  return {
    process: 'c1',
    type: 'ok',
    f: 'get',
    key: 'k',
    argument: null,
    expectedVersion: null,
    applied: false,
    seen: { value: null, version: null },
    position: { epoch: 1, version: 1, t },
    shard: 1,
    error: null,
    callMs: 10,
    returnMs: 20,
  }
}

const messages = (...operations: Operation[]): string[] =>
  checkLogClock(operations, wallMsAt).map(({ message }) => message)

it('the log clock checker allows a clock that is up to a minute ahead, or behind by any amount', () => {
  expect(messages(answer(1_000_020 + 60_000), answer(7))).toEqual([])
})

it('H7: the log clock checker reports a clock that is far ahead, and does so once', () => {
  expect(messages(answer(1_000_020 + 90_000), answer(1_000_020 + 3_600_000), answer(1_000_020))).toEqual([
    'the log clock is 3600000 ms ahead of the true time',
  ])
})
