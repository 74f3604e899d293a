import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { fromEnvironment } from '../../src/connect/environment.ts'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

afterEach(() => void vi.unstubAllEnvs())

test('connect reads the environment only if it has no target', async () => {
  const { addresses, runtime, time } = await createFakeCluster()
  vi.stubEnv('QUORATE_ENDPOINTS', addresses.join(','))
  const connecting = [connect({ runtime }), connect(undefined, { runtime })]
  vi.stubEnv('QUORATE_TIMEOUT', 'wrong')
  for (const cache of await time.until(Promise.all([...connecting, connect(addresses, { runtime })])))
    expect(await time.until(cache.set('key', 1))).toMatchObject({ applied: true })
})

test.each([
  [{ QUORATE_ENDPOINTS: '' }, { addresses: ['127.0.0.1:7400', '127.0.0.1:7401', '127.0.0.1:7402'] }, {}],
  [{ QUORATE_ENDPOINTS: '"a, b:1,[::1]"\r' }, { addresses: ['a:7400', 'b:1', '[::1]:7400'] }, {}],
  [{ QUORATE_TOKEN: 't', QUORATE_TIMEOUT: '10S' }, {}, { token: 't', timeout: 10_000 }],
  [{ QUORATE_INSECURE_NETWORK: 'yes' }, {}, { tls: false }],
  [{ QUORATE_INSECURE_NETWORK: 'false' }, {}, {}],
  [{ QUORATE_INSECURE_NETWORK: '1', QUORATE_TLS_CA: 'ca.pem' }, {}, { tls: { ca: 'ca.pem' } }],
  [{ QUORATE_INSECURE_NETWORK: '1', QUORATE_ENDPOINTS: 'quorates://a' }, { isSecure: true }, {}],
])('connect interprets the environment %j as the command line does', (environment, target, options) => {
  expect(fromEnvironment(environment, {})).toEqual([
    expect.objectContaining(target),
    { timeout: 5_000, ...options },
  ])
})

test('the token option overrides QUORATE_TOKEN_FILE, which overrides QUORATE_TOKEN', () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-token-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const environment = { QUORATE_TOKEN: 'variable', QUORATE_TOKEN_FILE: path.join(directory, 'token') }
  expect(fromEnvironment(environment, { token: 'option' })[1].token).toBe('option')
  expect(() => fromEnvironment(environment, {})).toThrow('QUORATE_TOKEN_FILE: ENOENT')
  writeFileSync(environment.QUORATE_TOKEN_FILE, '\uFEFFfile\r\n', 'utf16le')
  expect(fromEnvironment(environment, {})[1].token).toBe('file')
})

test.each([
  ['QUORATE_ENDPOINTS', 'a,,b'],
  ['QUORATE_TIMEOUT', '5'],
  ['QUORATE_TIMEOUT', '2m'],
])('the error for the invalid setting %s=%s names the variable', (name, value) => {
  expect(() => fromEnvironment({ [name]: value }, {})).toThrow(name)
})

test('connect refuses an invalid target instead of falling back to the environment', async () => {
  const { runtime } = await createFakeCluster()
  const url = Object.assign(new URL('quorate://n1:7400'), { runtime })
  for (const wrong of [null, 7400, '', [undefined], url, { url: 'n1:7400', runtime }])
    await expect(connect(wrong as never, { runtime })).rejects.toMatchObject({ code: 'ARGUMENT_INVALID' })
})
