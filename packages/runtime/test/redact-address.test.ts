import { expect, test } from 'vitest'
import { redactAddress } from '../src/index.ts'

test.each([
  ['quorate://a:1,b:2?token=SECRET', 'quorate://a:1,b:2?***'],
  ['a:1#SECRET', 'a:1#***'],
  ['a:1/SECRET', 'a:1/***'],
  ['a:1;key=SECRET', 'a:1;***'],
  ['a:1,password=SECRET', 'a:1,password=***'],
  ['--url=redis://user:SEC@R/ET==@a:1', '--url=redis://***@a:1'],
  ['redis://:SEC?RET@a:1', 'redis://***'],
  ['a:1?token=SEC@RET', '***'],
  ['quorates://:SECRET_WITHOUT_ANY_HOST', 'quorates://:***'],
])('%s is shown as %s', (text, shown) => {
  expect(redactAddress(text)).toBe(shown)
})

test.each(['', 'a', 'a:port', '[::1]:7400', 'http://a:1/', 'n1=a:1,n2=b:2'])(
  '%j has no secret, and stays as it is',
  (text) => {
    expect(redactAddress(text)).toBe(text)
  },
)
