import { InvalidArgumentError } from 'commander'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  formatBytes,
  parseAddressArgument,
  parseAddresses,
  parseBootstrap,
  parseBytes,
  parseDuration,
  parseEndpoints,
  parseNodeLabels,
  parseRate,
  parseReplaceAfter,
  parseAdvertiseAddress,
  parseTtl,
  parseValue,
} from '../../src/usage/arguments.ts'
import { shellCommand } from '../../src/bin-path.ts'
import { formatTable } from '../../src/terminal/table.ts'
import { execFileSync } from 'node:child_process'

test('any value argument of set is printed back as it was typed', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.bigInt().map(String), fc.double().map(String)), (text) => {
      expect(String(parseValue(text))).toBe(text)
    }),
  )
})

test.each(['0', '7', '-7', '9007199254740991', '-9007199254740991'])(
  'the argument %s is parsed as an integer',
  (text) => {
    expect(parseValue(text)).toBe(Number(text))
  },
)

test.each(['', '-0', '+7', '007', '1e3', '1.0', ' 1', '9007199254740992'])(
  'the argument "%s" is parsed as a string',
  (text) => {
    expect(parseValue(text)).toBe(text)
  },
)

test('endpoints are parsed as host:port, and the port defaults to 7400', () => {
  expect(parseEndpoints('a')).toEqual(['a:7400'])
  expect(parseEndpoints('quorate://10.0.0.1:1,[::1]:2')).toEqual(['10.0.0.1:1', '[::1]:2'])
  // Programs may take the same variable, and `connect` reads it so.
  expect(parseEndpoints('quorate://a:1,b:2/')).toEqual(['a:1', 'b:2'])
  for (const bad of ['', 'a:', 'a:99999', 'a b:1', 'http://a:1', 'a:1,'])
    expect(() => parseEndpoints(bad)).toThrow(InvalidArgumentError)
})

test('--bootstrap takes name=host:port pairs, and refuses a repeated name or address', () => {
  expect(parseBootstrap('n1=a:1,n2=b:2')).toEqual([
    { name: 'n1', address: 'a:1' },
    { name: 'n2', address: 'b:2' },
  ])
  for (const bad of ['a:1', 'n1=a', 'n1=a:1,n1=b:1', 'n1=a:1,n2=a:1', '../x=a:1'])
    expect(() => parseBootstrap(bad)).toThrow(InvalidArgumentError)
})

test('an address is parsed regardless of spaces and letter case, and a malformed address is refused', () => {
  expect(parseAddressArgument(' DB-1.Example:7400 ')).toBe('db-1.example:7400')
  expect(parseAddressArgument(':7400')).toBe('[::]:7400')
  expect(parseAddresses('a:1, [0:0::1]:2\n B:3,')).toEqual(['a:1', '[::1]:2', 'b:3'])
  expect(parseBootstrap(' n1 = A:1 , n2=b:2 ')).toEqual(parseBootstrap('n1=a:1,n2=b:2'))
  for (const bad of ['', ' , ']) expect(() => parseAddresses(bad)).toThrow(/list must not be empty/)
  for (const bad of ['::1:7400', '2001:db8::1'])
    expect(() => parseAddressArgument(bad)).toThrow(/in brackets/)
  for (const bad of ['a', 'a:x', 'a;b:1', 'http://a:1'])
    expect(() => parseAddressArgument(bad)).toThrow(/not host:port\.$/)
})

test('an advertised address must not have a wildcard host or port 0', () => {
  expect(parseAdvertiseAddress('Cache.example:7400')).toBe('cache.example:7400')
  for (const everywhere of ['0.0.0.0:7400', '[::]:7400', ':7400', '[0:0:0:0:0:0:0:0]:7400'])
    expect(() => parseAdvertiseAddress(everywhere)).toThrow(/wildcard address/)
  expect(() => parseAdvertiseAddress('a:0')).toThrow(/has port 0/)
})

test('--replace-after accepts 0 or a duration of at least 10 s', () => {
  expect(['0', '0h', '10s', '5m', '1h', '30d'].map(parseReplaceAfter)).toEqual([
    0, 0, 10_000, 300_000, 3_600_000, 2_592_000_000,
  ])
  for (const text of ['9999ms', '1s', '5'])
    expect(() => parseReplaceAfter(text), text).toThrow(/^(?:Must be at least 10s|Expected)/)
})

test('a duration must be positive, have a supported unit, and fit a timer', () => {
  expect(['250ms', '1.5s', '1m', '1.1h', '24d'].map(parseDuration)).toEqual([
    250, 1500, 60_000, 3_960_000, 2_073_600_000,
  ])
  for (const bad of ['250', '0ms', '-1s', '5 s', '1w', '25d', ''])
    expect(() => parseDuration(bad)).toThrow(InvalidArgumentError)
})

test('units are case-insensitive, except that M is refused because it could mean months', () => {
  expect(['250MS', '10S', '1m'].map(parseDuration)).toEqual([250, 10_000, 60_000])
  expect(['1H', '7D'].map(parseTtl)).toEqual([3_600_000, 604_800_000])
  expect(['256mib', '4GIB', '12'].map(parseBytes)).toEqual([268_435_456, 4_294_967_296, 12])
  for (const parse of [parseDuration, parseTtl]) expect(() => parse('5M')).toThrow(InvalidArgumentError)
})

test.each([parseBytes, parseRate])('sizes and rates take decimal and binary units', (parse) => {
  expect(['0', '12B', '800kB', '1.1GB', '50m', '1.5 KiB', '4Gi'].map(parse)).toEqual([
    0,
    12,
    8e5,
    11e8,
    5e7,
    1536,
    2 ** 32,
  ])
  for (const bad of ['MiB', '', '0.4', '0.0001kB', '1.5', '-1', '4i', '4XB', '4GBB'])
    expect(() => parse(bad), bad).toThrow(InvalidArgumentError)
})

test('a formatted size is parsed as the same size', () => {
  const sizes = [0, 1, 1000, 1024, 2_048_000, 1e9, 3 * 2 ** 30, 1e9 + 1]
  expect(sizes.map((bytes) => parseBytes(formatBytes(bytes)))).toEqual(sizes)
})

test('a shell splits a printed command into the original arguments', () => {
  const words = ['plain', 'two words', "it's", '$HOME', '*', '', 'a;b', '"']
  const echoed = execFileSync('sh', ['-c', `printf '%s\\n' ${shellCommand(words)}`], { encoding: 'utf8' })
  expect(echoed).toBe(`${words.join('\n')}\n`)
})

test('a table pads each column to its widest cell, and its lines have no trailing spaces', () => {
  expect(
    formatTable([
      ['A', 'B'],
      ['long', ''],
    ]),
  ).toBe('A     B\nlong\n')
})

test('node labels are parsed as key=value pairs separated by commas or spaces, and malformed labels are refused', () => {
  expect(parseNodeLabels('zone=a,host=h7')).toEqual({ zone: 'a', host: 'h7' })
  expect(parseNodeLabels(' Zone = eu-west-1a  host=h7 ')).toEqual({ zone: 'eu-west-1a', host: 'h7' })
  expect(parseNodeLabels('zone=,host=h7')).toEqual({ host: 'h7' })
  for (const bad of ['', 'zone', '=a', 'zone=a,zone=b', 'a=b=c'])
    expect(() => parseNodeLabels(bad), bad).toThrow(InvalidArgumentError)
})
