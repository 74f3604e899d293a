import { expect, test } from 'vitest'
import { escapeInvisible, formatJson, hexDump, type Token } from '../src/text.ts'

const joined = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join('')

test('direction marks and control characters are escaped, and only values keep their line breaks', () => {
  const text = 'odd:\u202egpj.exe\n\0\u200f\u{e0041}é'
  expect(joined(escapeInvisible(text, false))).toBe('odd:\\u202egpj.exe\\n\\x00\\u200f\\u{e0041}é')
  expect(joined(escapeInvisible(text, true))).toBe('odd:\\u202egpj.exe\n\\x00\\u200f\\u{e0041}é')
})

test('JSON is indented as JSON.stringify does it', () => {
  const value = { 'a:"': [1, '5', null, {}, [], { b: '{,\\' }], c: -1e-7 }
  expect(joined(formatJson(JSON.stringify(value)))).toBe(JSON.stringify(value, null, 2))
})

test('the JSON formatter keeps long numbers, accepts truncated input, and bounds its output for deep nesting', () => {
  expect(joined(formatJson('[12345678901234567890,"cu'))).toBe('[\n  12345678901234567890,\n  "cu')
  expect(joined(formatJson('['.repeat(10_000))).length).toBeLessThan(400_000)
})

test('a hex dump has offsets and the printable characters', () => {
  expect(hexDump(`${'41'.repeat(16)}ff42`).split('\n')).toEqual([
    `0000  ${'4141 '.repeat(8)} ${'A'.repeat(16)}`,
    `0010  ${'ff42'.padEnd(40)} .B`,
  ])
})
