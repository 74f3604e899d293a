import { overloadError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { failureOf } from '../../src/protocol/failure-of.ts'

test('the error for an overload has the prefix OVERLOADED, then the reason and the remedy, then the outcome', () => {
  expect(failureOf(overloadError('read_too_large')).text).toBe(
    'ERR OVERLOADED: the answer to one read would be too large (read_too_large); read fewer keys at once; nothing was done',
  )
})
