// The checkers of queues and consumer groups on short histories.
import { expect, test } from 'vitest'
import { checkGroup, type Delivery } from '../../../src/shared/check/consumer-groups.ts'
import { checkQueue, type Pop } from '../../../src/shared/check/queues.ts'

/** A call with one element for each letter. It lasts 1 ms, so calls with consecutive times overlap. */
const at = (callMs: number, letters: string, type: Pop['type'] = 'ok'): Pop => ({
  type,
  callMs,
  returnMs: type === 'info' ? Infinity : callMs + 1,
  elements: letters.split(''),
  count: 1,
})

test.each([
  [[], [at(0, 'a'), at(1, 'b'), at(4, 'cd', 'info')], [at(6, 'b'), at(8, 'a', 'info'), at(10, '')]],
  [['a was popped twice'], [at(0, 'a')], [at(2, 'a'), at(4, 'a')]],
  [['a was lost'], [at(0, 'a')], []],
  [['b was lost'], [at(0, 'ab', 'info')], [at(2, 'a')]],
  [['a was popped, but never pushed'], [at(0, 'a', 'fail')], [at(2, 'a')]],
  [['a was popped by a refused call'], [at(0, 'a')], [at(2, 'a', 'fail')]],
  [['a was overtaken'], [at(0, 'a'), at(2, 'b')], [at(4, 'b'), at(6, 'a')]],
  [['a was overtaken'], [at(0, 'a')], [at(2, ''), at(4, 'a')]],
])('the queue checker reports the problems %j', (problems, pushes, pops) => {
  expect(checkQueue('q', pushes, pops).map(({ message }) => message)).toEqual(
    problems.map((one) => `q: ${one}`),
  )
})

const delivery = (callMs: number, isNew = false): Delivery => ({ id: '1-0', job: 'a', isNew, callMs })

test.each([
  [[], [delivery(0, true), delivery(5)]],
  [['a was lost'], []],
  [['2-0 left the pending entries without an XACK'], [{ ...delivery(0, true), id: '2-0' }]],
  [['1-0 was delivered after its XACK'], [delivery(0, true), delivery(6)]],
  [['1-0 was delivered twice as a new entry'], [delivery(0, true), delivery(1, true)]],
])('the checker of consumer groups reports the problems %j', (problems, deliveries) => {
  const violations = checkGroup({
    confirmed: ['a'],
    deliveries,
    acknowledgedMs: new Map([['1-0', 5]]),
    sentToAcknowledge: new Set(['1-0']),
  })
  expect(violations.map(({ message }) => message)).toEqual(problems)
})
