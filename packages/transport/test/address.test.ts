import { expect, test } from 'vitest'
import { formatAddress, isWildcard, parseAddress, normalizeAddress } from '../src/address.ts'

test('addresses are parsed and formatted as host:port, with IPv6 hosts in brackets', () => {
  expect(parseAddress('127.0.0.1:7400')).toEqual({ host: '127.0.0.1', port: 7400 })
  expect(parseAddress('node-1.example:0')).toEqual({ host: 'node-1.example', port: 0 })
  expect(parseAddress('[::1]:65535')).toEqual({ host: '::1', port: 65_535 })
  expect(formatAddress('::1', 80)).toBe('[::1]:80')
  expect(formatAddress('n1', 80)).toBe('n1:80')
})

test.each([
  '',
  'host',
  'host:',
  ':80',
  'host:65536',
  'a:b:80',
  'http://host:80',
  'ho st:80',
  '[::1]',
  'host:80/x',
])('%j is refused as an address', (text) => {
  expect(() => parseAddress(text)).toThrow(expect.objectContaining({ name: 'NetworkError', code: 'EINVAL' }))
})

test.each([
  ['127.0.0.1:7400', '127.0.0.1:7400'],
  [' DB-1.Example:07400\n', 'db-1.example:7400'],
  ['quorate_1:7400', 'quorate_1:7400'],
  ['[::1]:0', '[::1]:0'],
  ['[0:0:0:0:0:0:0:1]:7400', '[::1]:7400'],
  ['[2001:DB8:0::A]:7400', '[2001:db8::a]:7400'],
  ['DB.5:7400', 'db.5:7400'],
  [':7400', '[::]:7400'],
])('the address %j is normalized to %j', (text, address) => {
  expect(normalizeAddress(text)).toBe(address)
  expect(normalizeAddress(address)).toBe(address)
})

test('isWildcard recognizes every spelling of the wildcard address, and no other address', () => {
  const everywhere = ['0.0.0.0:1', '0:1', '[::]:1', '[0:0::0]:1', '[::ffff:0.0.0.0]:1', ':1']
  expect(everywhere.filter((text) => !isWildcard(normalizeAddress(text)))).toEqual([])
  const somewhere = ['10.0.0.0:1', '[::1]:1', 'localhost:1', '0.0.0.0.example:1', '[::ffff:10.0.0.1]:1']
  expect(somewhere.filter((text) => isWildcard(normalizeAddress(text)))).toEqual([])
})

test.each(['', ' ', ':', '::1:7400', 'n1', 'n 1:7400', 'http://n1:7400', 'n1:7400,n2:7400'])(
  'normalizeAddress refuses %j',
  (text) => {
    expect(() => normalizeAddress(text)).toThrow(expect.objectContaining({ code: 'EINVAL' }))
  },
)
