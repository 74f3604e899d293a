// A node listens beyond loopback only with both TLS and tokens, or with its user's consent. No node here is started.
import { expect, it } from 'vitest'
import { createNode, type ExposureOptions, rejectExposedAddresses } from '../../src/index.ts'

const place = { name: 'n1', dataDirectory: 'never-opened' }
const tls = { cert: 'n1.pem', key: 'n1-key.pem', ca: 'ca.pem' }

it.each<[ExposureOptions, string]>([
  [{ listen: '0.0.0.0:7400' }, 'listen 0.0.0.0:7400'],
  [{ listen: ':7400' }, 'listen [::]:7400'],
  [{ peerListen: '10.0.0.1:7500' }, 'peerListen 10.0.0.1:7500'],
  [{ processAddresses: { '--redis': '[::]:7450' } }, '--redis [::]:7450'],
  [{ listen: '0.0.0.0:7400', tokens: {} }, 'listen 0.0.0.0:7400'],
  [{ listen: '0.0.0.0:7400', tls }, 'listen 0.0.0.0:7400'],
  [{ listen: '0.0.0.0:7400', tls: { ...tls, optional: true }, tokens: {} }, 'listen 0.0.0.0:7400'],
])('createNode refuses %j, and says what to set', (options, named) => {
  expect(() => createNode({ ...place, ...options })).toThrow(
    expect.objectContaining({
      code: 'ARGUMENT_INVALID',
      message: expect.stringContaining(`${named} is not a loopback address`),
      hint: expect.stringContaining('insecureNetwork: true'),
    }),
  )
})

it('loopback, consent, or TLS with tokens is enough', () => {
  expect(() => createNode({ ...place, listen: 'LocalHost:7400', peerListen: '[::1]:7500' })).not.toThrow()
  expect(() => createNode({ ...place, listen: '0.0.0.0:7400', insecureNetwork: true })).not.toThrow()
  expect(() => rejectExposedAddresses({ listen: '0.0.0.0:7400', tls, tokens: {} })).not.toThrow()
})
