import { STORED_VALUE_BYTES_MAX } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { openTerminal } from '../support/fake-cache.ts'

async function setFrom(input: string | Uint8Array, ...flags: string[]) {
  const terminal = openTerminal()
  terminal.cache.entries.set('config', { value: 'old', version: 1 })
  terminal.input = input
  const { code, err } = await terminal.type('set', 'config', '-', ...flags)
  return { code, err, value: terminal.cache.entries.get('config')?.value }
}

test('set KEY - reads the value from standard input', async () => {
  expect(await setFrom('{"limit":10}\n')).toEqual({ code: 0, err: '', value: '{"limit":10}' })
  expect((await setFrom('{"limit":10}', '--json')).value).toEqual({ limit: 10 })
  expect((await setFrom('7\n')).value).toBe(7)
  expect((await setFrom('two\r\nlines\r\n\r\n')).value).toBe('two\r\nlines\r\n')
})

test('set KEY - decodes UTF-8 and UTF-16 input as text, and stores other input as bytes', async () => {
  const text = 'Grüße'
  expect((await setFrom(`\uFEFF${text}`)).value).toBe(text)
  expect((await setFrom(Buffer.from(`\uFEFF${text}\r\n`, 'utf16le'))).value).toBe(text)
  expect((await setFrom(Buffer.from(`\uFEFF${text}`, 'utf16le').swap16())).value).toBe(text)
  const binaries = ['000102', 'ffd8ff', 'fffe0000', 'fffe41'].map((hex) => Buffer.from(hex, 'hex'))
  for (const bytes of [...binaries, Buffer.from(text, 'latin1'), Buffer.from('text', 'utf16le')])
    expect((await setFrom(bytes)).value).toEqual(bytes)
})

test('set KEY - --json refuses input that is not Unicode text, and keeps the old value', async () => {
  for (const encoding of ['latin1', 'utf16le'] as const)
    expect(await setFrom(Buffer.from('{"name":"Zoë"}', encoding), '--json')).toEqual({
      code: 2,
      err: expect.stringContaining('neither UTF-8 text nor UTF-16 with a byte-order mark'),
      value: 'old',
    })
})

test('set KEY - refuses empty or oversized input, and keeps the old value', async () => {
  expect(await setFrom('')).toMatchObject({ code: 2, value: 'old' })
  const tooLong = await setFrom(Buffer.alloc(2 * STORED_VALUE_BYTES_MAX + 9, 97))
  expect(tooLong).toMatchObject({ code: 2, value: 'old' })
  expect(tooLong.err).toContain(String(STORED_VALUE_BYTES_MAX))
})

test('set --json can store a single hyphen as a value', async () => {
  const terminal = openTerminal()
  await terminal.type('set', 'k', '"-"', '--json')
  expect(terminal.cache.entries.get('k')?.value).toBe('-')
})

test('set --json warns of a number that it rounds', async () => {
  const terminal = openTerminal()
  expect(await terminal.type('set', 'a', '{"id":12345678901234567890}', '--json')).toMatchObject({
    code: 0,
    err: expect.stringContaining('"12345678901234567890" is rounded to 12345678901234567000'),
  })
  expect((await terminal.type('set', 'a', '{"id":"12345678901234567890"}', '--json')).err).toBe('')
})
