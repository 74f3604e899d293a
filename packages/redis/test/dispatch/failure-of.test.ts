import { overloadError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { failureOf } from '../../src/dispatch/failure-of.ts'

test('an overload keeps its prefix and its outcome, and names the reason and the remedy between them', () => {
  expect(failureOf(overloadError('read_too_large')).text).toBe(
    'ERR OVERLOADED: the answer to one read would be too large (read_too_large); read fewer keys at once; nothing was done',
  )
})
