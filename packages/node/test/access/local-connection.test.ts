import { expect, test } from 'vitest'
import { isLocalConnection } from '../../src/access/local-connection.ts'

test.each([
  ['127.0.0.1:9'],
  ['127.8.8.8:1'],
  ['[::1]:9'],
  ['[::ffff:127.0.0.1]:9'],
  ['[::FFFF:127.0.0.1]:9'],
  ['127.0.0.1:9', '10.0.0.1'],
  ['10.0.0.1:9', '10.0.0.1'],
  ['[fd00::1]:9', 'fd00::1'],
])('a connection from %s counts as local if the port listens at %s', (remote, listensAt?: string) =>
  expect(isLocalConnection({ remote, listensAt })).toBe(true),
)

test.each([
  ['10.0.0.1:9'],
  ['[::ffff:10.0.0.1]:9'],
  ['[fe80::1]:9'],
  ['128.0.0.1:9'],
  ['10.0.0.2:9', '10.0.0.1'],
  ['10.0.0.11:9', '10.0.0.1'],
  ['unknown:0'],
  ['unknown:0', 'unknown'],
  ['localhost:9'],
  ['127.0.0.1'],
  [''],
  [':'],
  [':', ''],
])('a connection from %s does not count as local if the port listens at %s', (remote, listensAt?: string) =>
  expect(isLocalConnection({ remote, listensAt })).toBe(false),
)
