import { expect, test } from 'vitest'
import { parseToken } from '../src/token.ts'

test.each(['abc-_1', ' abc-_1\n', '“abc-_1”', "'abc-_1'", '„abc-_1“', '`abc-_1`', '\uFEFFabc-_1\u200B'])(
  'the pasted text %j is the token abc-_1',
  (text) => expect(parseToken(text)).toEqual({ token: 'abc-_1' }),
)

test.each([
  ['“”', 'has no token'],
  ['abc–1', 'the character –'],
  ['Bearer abc', 'a space'],
  ['a'.repeat(9000), 'too long'],
])('a text that no request could carry is refused with its cause (%#)', (text, cause) =>
  expect(parseToken(text)).toEqual({ problem: expect.stringContaining(cause) }),
)
