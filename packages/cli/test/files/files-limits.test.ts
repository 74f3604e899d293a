// A file that is too wide, too long or too deep is refused with its line number, and never exhausts the heap or the stack.
import { limits, STORED_VALUE_BYTES_MAX } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseValueCell } from '../../src/files/csv-cells.ts'
import { LINE_CHARACTERS_MAX } from '../../src/files/entry.ts'
import { roundedNumbersIn } from '../../src/files/json-tokens.ts'
import { TextLineSplitter } from '../../src/files/line-splitter.ts'
import { imported, openStored } from '../support/stored-cache.ts'

const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`

test.each([
  ['line 3 has more than 16384 cells', `key,value\na,1\nb,1${','.repeat(16_383)}\n`],
  ['line 3 has more than 16384 cells', `key,value\na,1\nb,1${',""'.repeat(20_000)}\n`],
  ['line 1 has more than 16384 cells', `key,value${','.repeat(20_000)}\na,1\n`],
  ['line 1 is too long for a header', `key,value,${'n'.repeat(70_000)},1\na,1\n`],
  [
    'line 2 exceeds the limit',
    `{"key":"a","value":1}\n{"key":"b","value":"${'x'.repeat(LINE_CHARACTERS_MAX)}`,
  ],
])('an import of oversized input fails with "%s", and changes nothing', async (message, file) => {
  const target = openStored()
  const { code, err } = await imported(target, file)
  expect(err).toContain(message)
  expect([code, target.kept.size]).toEqual([1, 0])
})

test('a CSV row may have 16,384 cells, as many as a spreadsheet has columns', async () => {
  expect((await imported(openStored(), `key,value\na,1${','.repeat(16_382)}\n`)).code).toBe(0)
})

test('a value with more than 65,535 fields is imported', async () => {
  const fields = Array.from({ length: 65_536 }, (_, at) => `"f${at}":0`).join(',')
  const target = openStored()
  const { code } = await imported(target, `{"key":"wide","value":{${fields}}}`)
  expect([code, [...target.kept.keys()]]).toEqual([0, ['wide']])
})

test('a line with too much nesting or too many elements gets a short error, and the other lines are imported', async () => {
  const members = ['expiresAt', 'ttl', 'ttlMs', 'ttlSeconds', 'codec']
  const lines = [
    ...members.map((name) => `{"key":"${name}","value":1,"${name}":${nested(10_000)}}`),
    `{"key":"value","value":${nested(10_000)}}`,
    `{"key":${nested(10_000)},"value":1}`,
    `{"key":"path","value":{"${'n'.repeat(10_000)}":"\\ud800"}}`,
    `{"key":"parts","value":[${'0,'.repeat(limits.valueBytes + 2_000)}0]}`,
    `{"key":"deepest","value":${nested(100)},"evict":${nested(10_000)}}`,
  ]
  const target = openStored()
  const refusals = (await imported(target, lines.join('\n'))).err
    .split('\n')
    .filter((text) => text.startsWith('line '))
  expect([...target.kept.keys()]).toEqual(['deepest'])
  expect(refusals.map((text) => Number(/^line (\d+)/.exec(text)?.[1]))).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9])
  expect(refusals.filter(({ length }) => length > 500)).toEqual([])
  expect(refusals[5]).toContain('nested deeper than 100')
  expect(refusals[8]).toContain('more elements than fit')
})

test.each([
  ['line 2, key a: the value is too long', `key,value\na,${'1'.repeat(STORED_VALUE_BYTES_MAX + 2)}\nb,1\n`],
  [
    'line 1: the line has more than 16384 fields',
    `{"key":"a","value":1${Array.from({ length: 16_383 }, (_, at) => `,"m${at}":0`).join('')}}\n{"key":"b","value":1}`,
  ],
])('an import reports "%s", and continues with the next line', async (message, file) => {
  const target = openStored()
  expect((await imported(target, file)).err).toContain(message)
  expect(target.values()).toEqual({ b: 1 })
})

test('millions of escapes or digits do not overflow the stack of a regular expression', () => {
  expect([...roundedNumbersIn(`["${'\\"'.repeat(4_000_000)}",1e-400]`)]).toEqual(['1e-400'])
  for (const cell of [`1${',000'.repeat(4_000_000)}`, `${'1'.repeat(15_000_000)}x`])
    expect(parseValueCell(cell, undefined, { delimiter: ';' }) === cell).toBe(true)
})

test('the line splitter returns the same lines for any chunking of a text', async () => {
  const piece = fc.string({ unit: fc.constantFrom('a', '\r', '\n'), maxLength: 4 })
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const splitter = new TextLineSplitter()
      const lines = pieces.flatMap((one) => splitter.push(one))
      expect([...lines, splitter.rest]).toEqual(pieces.join('').split(/\r\n|\n|\r/))
    }),
  )
})
