import { inspect } from 'node:util'
import { expect, test } from 'vitest'
import { fromEnvironment } from '../../src/connect/environment.ts'
import { connect } from '../../src/index.ts'

test.each([
  'quorate://127.0.0.1:1?token=SECRET',
  'quorates://127.0.0.1:1,127.0.0.1:2/?tls=1&token=SECRET,SECRET',
  '127.0.0.1:1#SECRET',
  '127.0.0.1:1,password=SECRET',
  'quorates://:SECRET_WITHOUT_ANY_HOST',
])('the error for %s hides the secret, and says where a token belongs', async (target) => {
  const error = await connect(target).catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({ code: 'ARGUMENT_INVALID', hint: expect.stringContaining('{ token }') })
  expect(inspect(error)).not.toContain('SECRET')
})

test.each(['a:1?token=SECRET', 'quorates://:SECRET_WITHOUT_ANY_HOST'])(
  'the error for QUORATE_ENDPOINTS=%s hides the secret',
  (target) => {
    expect(() => fromEnvironment({ QUORATE_ENDPOINTS: target }, {})).toThrow(/^(?!.*SECRET).*\*\*\*/)
  },
)
