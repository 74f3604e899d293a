import { errorCodes, QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { isWriteRefused } from '../../src/index.ts'
import { isLeaderUnreachable } from '../../src/calls/failures.ts'

test('isWriteRefused covers invalid values, invalid options and lack of room, but not an unreachable cluster', () => {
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

test('isWriteRefused is false for an error that is not a QuorateError', () => {
  expect(isWriteRefused(Object.assign(new Error('from elsewhere'), { code: 'DISK_FULL' }))).toBe(false)
  expect(isWriteRefused(undefined)).toBe(false)
})
