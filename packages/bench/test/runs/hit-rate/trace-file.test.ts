// The forms in which a trace file is accepted or refused.
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { parseTrace, readTrace } from '../../../src/runs/hit-rate/trace-file.ts'

const TEXT = 'é\nè\né\nkey 3\nè\n'
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

it.each([
  ['plain UTF-8', Buffer.from(TEXT)],
  ['no last line break', Buffer.from(TEXT.trimEnd())],
  ['CRLF', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
  ['CR', Buffer.from(TEXT.replaceAll('\n', '\r'))],
  ['empty lines and spaces', Buffer.from(`\n${TEXT.replace('\n', ' \n\t\n\n ')}`)],
  ['a byte-order mark', Buffer.from(`\ufeff${TEXT}`)],
  ['UTF-16LE', utf16(`\ufeff${TEXT}`)],
  ['UTF-16BE', utf16(`\ufeff${TEXT}`).swap16()],
  ['gzip', gzipSync(TEXT)],
  ['UTF-16 in gzip', gzipSync(utf16(`\ufeff${TEXT}`))],
])('a trace with %s gives the same accesses', (_, file) => {
  expect([...parseTrace(file)]).toEqual([0, 1, 0, 2, 1])
})

it('a trace is read only up to the given number of accesses', () => {
  expect([...parseTrace(Buffer.from(TEXT), 3)]).toEqual([0, 1, 0])
})

it.each([
  ['only empty lines', Buffer.from('\n\n'), 'it has no keys'],
  ['a time on each line', Buffer.from('1,a\n2,a\n'), 'no key occurs twice'],
  ['a binary line', Buffer.from('a\r\n\r\na\x01b\r\n'), 'line 3 has a control character'],
  ['binary integers', Buffer.from(Int32Array.of(1, 2, 1).buffer), 'line 1 has a control character'],
  ['cut-off gzip', gzipSync(TEXT).subarray(0, -5), 'gzip cannot unpack it: unexpected end of file'],
  ['cut-off UTF-16', utf16(`\ufeff${TEXT}`).subarray(0, -1), 'it is not valid utf-16le'],
  ['Latin-1', Buffer.from(TEXT, 'latin1'), 'it is not valid utf-8; save it as UTF-8'],
  ['UTF-16LE without a mark', utf16('a\nb\na\n'), 'UTF-16 without a byte-order mark'],
  ['UTF-16BE without a mark', utf16(TEXT).swap16(), 'it is not valid utf-8; save it as UTF-8'],
  ['xz', Buffer.from('\xfd7zXZ\0\0', 'latin1'), 'it is packed with xz'],
])('a trace with %s is refused with the cause', (_, file, cause) => {
  expect(() => parseTrace(file)).toThrow(cause)
})

it('the refusal of a missing file names the file', () => {
  expect(() => readTrace('missing.txt', 1)).toThrow(/^cannot read missing\.txt: ENOENT/)
})
