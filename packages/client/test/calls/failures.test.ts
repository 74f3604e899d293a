import { errorCodes, QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { isWriteRefused } from '../../src/index.ts'
import { isLeaderUnreachable } from '../../src/calls/failures.ts'

test('a write is refused for its value, its options, or a lack of room, and never by a cluster that is away', () => {
  const refused = errorCodes.filter((code) => isWriteRefused(new QuorateError(code, 'not-done', 'refused')))
  expect(refused.toSorted()).toEqual([
    'ARGUMENT_INVALID',
    'DISK_FULL',
    'OVERLOADED',
    'VALUE_INVALID',
    'VALUE_TOO_LARGE',
  ])
  expect(refused.filter((code) => isLeaderUnreachable({ code, message: '' }))).toEqual([])
})

test('an error of the program is no refusal of the cluster', () => {
  expect(isWriteRefused(Object.assign(new Error('from elsewhere'), { code: 'DISK_FULL' }))).toBe(false)
  expect(isWriteRefused(undefined)).toBe(false)
})
